// The common part of AlterConfigs and IncrementalAlterConfigs: changes each resource of a request completely or not at
// all, independent of the other resources. All records are written as one atomic batch.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "engine/core/control/configs/config_changes.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/image/record_list.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/batch/format.h"

namespace hayward::core {

// Finds resources that a request lists more than once. Like Kafka, we change none of them and answer each of them once.
class DuplicateResources {
 public:
  template <class Resource>
  void add(const Resource& resource) {
    if (!seen_.insert(key(resource)).second) duplicates_.insert(key(resource));
  }
  template <class Resource>
  bool contains(const Resource& resource) const {
    return duplicates_.contains(key(resource));
  }
  // True at the first call for this resource, false at further calls.
  template <class Resource>
  bool is_first_answer(const Resource& resource) {
    return answered_.insert(key(resource)).second;
  }

 private:
  using Key = std::pair<std::int8_t, std::string_view>;
  template <class Resource>
  static Key key(const Resource& resource) {
    return {resource.resource_type, resource.resource_name};
  }
  std::set<Key> seen_;
  std::set<Key> duplicates_;
  std::set<Key> answered_;
};

inline bool is_config_resource_type(std::int8_t type) {
  switch (static_cast<ConfigResourceType>(type)) {
    case ConfigResourceType::topic:
    case ConfigResourceType::broker:
    case ConfigResourceType::client_metrics:
    case ConfigResourceType::group: return true;
  }
  return type == broker_logger_resource_type;
}

template <class Response, class Resource>
void answer_resource(const HandlerContext& context, const Resource& resource, const ApiError& fault,
                     Response& response) {
  auto& item = response.responses.push_back(context.arena);
  item.error_code = fault.code;
  item.error_message = text_of(fault, context.arena);
  item.resource_type = resource.resource_type;
  item.resource_name = resource.resource_name;
}

// Goes through the resources of one request, in one step or in several.
class EachResource {
 public:
  // Calls `alter(resource, records, stale_elrs) -> std::optional<ApiError>` for each resource that has a known type and
  // is listed only once. Returns true when the response and the records are complete.
  template <class Request, class Response, class Alter>
  bool step(const HandlerContext& context, const Request& request, WalkBudget& budget, RecordList& records,
            Response& response, Alter&& alter) {
    if (!before_) {
      before_ = records.size();
      response.responses.reserve(context.arena, request.resources.size());
    }
    for (; compared_ < request.resources.size(); ++compared_) {
      if (budget.spent()) return false;
      budget.charge(1);
      duplicates_.add(request.resources[compared_]);
    }
    for (; altered_ < request.resources.size(); ++altered_) {
      if (budget.spent()) return false;
      const auto& resource = request.resources[altered_];
      budget.charge(1 + resource.configs.size());
      if (!is_config_resource_type(resource.resource_type)) {
        answer_resource(
            context, resource,
            {ErrorCode::unsupported_version, "Unknown resource type " + std::to_string(resource.resource_type) + "."},
            response);
      } else if (!duplicates_.contains(resource)) {
        const std::optional<ApiError> fault = alter(resource, records, stale_elrs_);
        answer_resource(context, resource, fault.value_or(ApiError{}), response);
      } else if (duplicates_.is_first_answer(resource)) {
        answer_resource(context, resource, {ErrorCode::invalid_request, "Duplicate resource."}, response);
      }
      if (records.size() - *before_ > max_records_per_user_operation || records.total_bytes() > max_batch_bytes) {
        records.truncate(*before_);
        response = {};
        response.responses.reserve(context.arena, request.resources.size());
        for (const auto& each : request.resources) answer_resource(context, each, too_many_records(), response);
        return true;
      }
    }
    // The limit max_records_per_user_operation does not include the records that clear ELRs. Their number depends on
    // the state of the partitions, so even a small request can need many of them.
    stale_elrs_.add_records(context.image, records);
    if (request.validate_only) records.truncate(*before_);
    records.set_atomic();
    return true;
  }

 private:
  std::optional<std::size_t> before_;  // the number of records before the first step
  std::size_t compared_ = 0;
  std::size_t altered_ = 0;
  DuplicateResources duplicates_;
  StaleElrs stale_elrs_;
};

template <class Response, class Request, class Alter>
Response alter_each_resource(const HandlerContext& context, const Request& request, RecordList& records,
                             Alter&& alter) {
  Response response;
  WalkBudget unlimited(SIZE_MAX);
  EachResource().step(context, request, unlimited, records, response, alter);
  return response;
}

}  // namespace hayward::core
