#include "engine/core/control/topics/create_partitions.h"

#include <algorithm>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/control/partitions/new_partition.h"
#include "engine/core/control/partitions/reassignment.h"
#include "engine/core/control/request/access.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/error_responses.h"
#include "engine/core/control/request/error_text.h"
#include "engine/core/control/topics/rule_checks.h"
#include "engine/core/image/image.h"
#include "engine/core/image/record_list.h"

namespace hayward::core {
namespace {

using messages::CreatePartitionsRequest;
using messages::CreatePartitionsResponse;
using TopicToGrow = CreatePartitionsRequest::CreatePartitionsTopic;

void answer(const HandlerContext& context, std::string_view name, const ApiError& error,
            CreatePartitionsResponse& response) {
  auto& item = response.results.push_back(context.arena);
  item.name = name;
  item.error_code = error.code;
  item.error_message = text_of(error, context.arena);
}

CreatePartitionsResponse all_failed(const HandlerContext& context, const CreatePartitionsRequest& request,
                                    const ApiError& error) {
  CreatePartitionsResponse response;
  for (const auto& topic : request.topics) answer(context, topic.name, error, response);
  return response;
}

// The number of partitions that the request wants to add to the topic. The request may still be invalid.
std::int64_t additional_partitions(const HandlerContext& context, const TopicToGrow& wanted) {
  const Topic* topic = context.image.topics().find(wanted.name);
  if (topic == nullptr) return 0;
  return std::max(std::int64_t{0}, wanted.count - static_cast<std::int64_t>(topic->slots.size()));
}

// The partitions to add to one topic.
struct Growth {
  const Topic* topic = nullptr;
  std::int64_t additional = 0;
  std::size_t replication_factor = 0;
};

std::expected<Growth, ApiError> check_partition_increase(const HandlerContext& context, const TopicToGrow& wanted) {
  const Topics& topics = context.image.topics();
  const Topic* topic = topics.find(wanted.name);
  if (topic == nullptr) return std::unexpected(ApiError{ErrorCode::unknown_topic_or_partition, std::nullopt});
  const auto current = static_cast<std::int64_t>(topic->slots.size());
  if (wanted.count == current) {
    return std::unexpected(
        ApiError{ErrorCode::invalid_partitions, "Topic already has " + std::to_string(current) + " partition(s)."});
  }
  if (wanted.count < current) {
    return std::unexpected(ApiError{ErrorCode::invalid_partitions, "The topic " + topic->name + " currently has " +
                                                                       std::to_string(current) + " partition(s); " +
                                                                       std::to_string(wanted.count) +
                                                                       " would not be an increase."});
  }
  const std::int64_t additional = wanted.count - current;
  if (!wanted.assignments.is_null() && static_cast<std::int64_t>(wanted.assignments.size()) != additional) {
    return std::unexpected(ApiError{ErrorCode::invalid_replica_assignment,
                                    "Attempted to add " + std::to_string(additional) +
                                        " additional partition(s), but only " +
                                        std::to_string(wanted.assignments.size()) + " assignment(s) were specified."});
  }
  if (current == 0) return std::unexpected(ApiError{ErrorCode::unknown_server_error, std::nullopt});
  // The replication factor does not include replicas that a reassignment is removing.
  const Partition& first = topics.at_slot(topic->slots.front());
  return Growth{topic, additional, without(first.replicas(), first.removing_replicas()).size()};
}

std::optional<ApiError> read_assignment(const HandlerContext& context, const Growth& growth, const TopicToGrow& wanted,
                                        WantedPartitions& added) {
  const Eligibility eligibility(context);
  PartitionIndex index{static_cast<std::int32_t>(growth.topic->slots.size())};
  for (const auto& given : wanted.assignments) {
    const std::span<const NodeId> replicas(given.broker_ids.begin(), given.broker_ids.size());
    if (auto error = check_assignment(context.image.cluster(), replicas, growth.replication_factor)) return error;
    if (std::ranges::none_of(replicas, [&](NodeId node) { return eligibility.is_active(node); })) {
      return ApiError{ErrorCode::invalid_replica_assignment, text_for_inactive_assignment(index)};
    }
    added.assignment.push_back(replicas);
    ++index.value;
  }
  return std::nullopt;
}

// Adds the records of one topic's new partitions. Adds nothing if it returns an error.
std::optional<ApiError> grow(const HandlerContext& context, const Growth& growth, const TopicToGrow& wanted,
                             NewPartitions& partitions) {
  WantedPartitions added{static_cast<std::size_t>(growth.additional), growth.replication_factor};
  if (auto error = charge_mutations(context, added.count)) return error;
  if (!wanted.assignments.is_null()) {
    if (auto error = read_assignment(context, growth, wanted, added)) return error;
  } else if (auto error = partitions.placer().check(static_cast<std::int32_t>(added.replication_factor))) {
    return ApiError{ErrorCode::invalid_replication_factor, std::move(*error)};
  }
  partitions.add(growth.topic->id, PartitionIndex{static_cast<std::int32_t>(growth.topic->slots.size())}, added);
  return std::nullopt;
}

}  // namespace

CreatePartitionsResponse create_partitions(const HandlerContext& context, const CreatePartitionsRequest& request,
                                           RecordList& records) {
  std::map<std::string_view, int> name_counts;
  for (const auto& topic : request.topics) ++name_counts[topic.name];

  const auto may_alter = [&](std::string_view name) {
    return is_allowed(context, AclOperation::alter, ResourceType::topic, name);
  };

  std::int64_t additional = 0;
  for (const auto& topic : request.topics) {
    if (name_counts[topic.name] == 1 && may_alter(topic.name)) additional += additional_partitions(context, topic);
  }
  if (additional > static_cast<std::int64_t>(max_records_per_user_operation)) {
    return all_failed(context, request, {ErrorCode::policy_violation, std::string(too_many_additional_partitions)});
  }

  RuleChecks rules(context);
  CreatePartitionsResponse response;
  NewPartitions new_partitions(context, request.validate_only, records);
  const std::size_t before = records.size();
  for (const auto& topic : request.topics) {
    if (name_counts[topic.name] > 1) continue;
    if (!may_alter(topic.name)) {
      answer(context, topic.name, {ErrorCode::topic_authorization_failed, std::nullopt}, response);
      continue;
    }
    const auto growth = check_partition_increase(context, topic);
    if (!growth) {
      answer(context, topic.name, growth.error(), response);
      continue;
    }
    if (const auto refusal = rules.growth(topic.name, static_cast<std::size_t>(topic.count))) {
      answer(context, topic.name, *refusal, response);
      continue;
    }
    answer(context, topic.name, grow(context, *growth, topic, new_partitions).value_or(ApiError{}), response);
  }
  for (const auto& [name, count] : name_counts) {
    if (count > 1) answer(context, name, {ErrorCode::invalid_request, "Duplicate topic name."}, response);
  }
  if (new_partitions.exceed_a_batch()) {
    records.truncate(before);
    return error_response(request, ErrorCode::policy_violation, context.arena);
  }
  records.set_atomic();
  return response;
}

}  // namespace hayward::core
