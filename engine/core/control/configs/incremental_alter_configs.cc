// See incremental_alter_configs.h.
#include "engine/core/control/configs/incremental_alter_configs.h"

#include <optional>
#include <string>

#include "engine/core/control/configs/alter_each_resource.h"
#include "engine/core/control/configs/config_changes.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/control/request/access.h"
#include "engine/core/control/request/error_text.h"

namespace hayward::core {
namespace {

using messages::IncrementalAlterConfigsRequest;
using messages::IncrementalAlterConfigsResponse;
using ResourceChanges = IncrementalAlterConfigsRequest::AlterConfigsResource;

ConfigAlterations alterations_of(const ResourceChanges& resource) {
  ConfigAlterations alterations;
  for (const auto& config : resource.configs) {
    alterations.insert_or_assign(config.name, ConfigAlteration{config.config_operation, config.value});
  }
  return alterations;
}

std::optional<ApiError> check_logger_change(const IncrementalAlterConfigsRequest::AlterableConfig& config,
                                            bool has_logger) {
  constexpr std::string_view not_allowed = " is not allowed for the BROKER_LOGGER resource";
  const auto operation = static_cast<ConfigOperation>(config.config_operation);
  switch (operation) {
    case ConfigOperation::set:
    case ConfigOperation::remove:
      if (!has_logger) {
        return invalid_config("Logger " + std::string(config.name) + " does not exist!");
      }
      if (operation == ConfigOperation::remove) {
        if (config.name != root_logger) return std::nullopt;
        return invalid_request("Removing the log level of the root logger is not allowed");
      }
      if (parse_log_level(config.value.value_or(""))) return std::nullopt;
      return invalid_config("Cannot set the log level of " + std::string(config.name) + " to " +
                            std::string(config.value.value_or("null")) +
                            " as it is not a supported log level. Valid log levels are DEBUG, ERROR, FATAL, INFO, "
                            "TRACE, WARN");
    case ConfigOperation::append: return invalid_request("APPEND operation" + std::string(not_allowed));
    case ConfigOperation::subtract: return invalid_request("SUBTRACT operation" + std::string(not_allowed));
  }
  return invalid_request("Unknown operation type " + std::to_string(config.config_operation) +
                         std::string(not_allowed));
}

std::optional<ApiError> alter_loggers(const HandlerContext& context, const ResourceChanges& resource,
                                      bool validate_only, Loggers* loggers) {
  if (!is_allowed_on_cluster(context, AclOperation::cluster_action)) {
    constexpr ErrorCode error = ErrorCode::cluster_authorization_failed;
    return ApiError{error, std::string(default_error_text(error))};
  }
  const auto id = parse_integer(resource.resource_name, INT32_MIN, INT32_MAX);
  if (!id) return invalid_request("Node id must be an integer, but it is: " + std::string(resource.resource_name));
  const std::int32_t own_id = context.config.node_id.value;
  if (*id != own_id) {
    return invalid_request("Unexpected node id. Expected " + std::to_string(own_id) + ", but received " +
                           std::to_string(*id));
  }
  for (const auto& config : resource.configs) {
    const bool has_logger = loggers != nullptr && loggers->exists(config.name, resource.configs.size());
    if (auto fault = check_logger_change(config, has_logger)) return fault;
  }
  if (validate_only) return std::nullopt;
  for (const auto& config : resource.configs) {
    const bool is_set = static_cast<ConfigOperation>(config.config_operation) == ConfigOperation::set;
    loggers->set(config.name, is_set ? parse_log_level(config.value.value_or("")) : std::nullopt);
  }
  return std::nullopt;
}

std::optional<ApiError> alter_stored_configs(const HandlerContext& context, const ResourceChanges& resource,
                                             RecordList& records, StaleElrs& stale_elrs) {
  const ConfigResource target{static_cast<ConfigResourceType>(resource.resource_type),
                              std::string(resource.resource_name)};
  return alter_resource_configs(context, target, alterations_of(resource), false, records, stale_elrs);
}

}  // namespace

IncrementalAlterConfigsResponse incremental_alter_configs(const HandlerContext& context,
                                                          const IncrementalAlterConfigsRequest& request,
                                                          RecordList& records, Loggers* loggers) {
  return alter_each_resource<IncrementalAlterConfigsResponse>(
      context, request, records,
      [&](const ResourceChanges& resource, RecordList& to, StaleElrs& stale_elrs) -> std::optional<ApiError> {
        if (resource.resource_type == broker_logger_resource_type) {
          return alter_loggers(context, resource, request.validate_only, loggers);
        }
        return alter_stored_configs(context, resource, to, stale_elrs);
      });
}

bool ConfigChangesInSteps::step(const HandlerContext&, WalkBudget& budget, RecordList& records) {
  constexpr std::size_t bytes_per_unit = 256;
  const auto alter = [&](const ResourceChanges& resource, RecordList& to, StaleElrs& stale_elrs) {
    scratch_.reset();
    const ResourceChanges whole = request_.with_configs(resource, scratch_);
    for (const auto& config : whole.configs)
      budget.charge(1 + (config.name.size() + config.value.value_or("").size()) / bytes_per_unit);
    return alter_stored_configs(kept_.get(), whole, to, stale_elrs);
  };
  return resources_.step(kept_.get(), request_, budget, records, response, alter);
}

}  // namespace hayward::core
