// See alter_configs.h.
#include "engine/core/control/configs/alter_configs.h"

#include <optional>
#include <string>

#include "engine/core/control/configs/alter_each_resource.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

using messages::AlterConfigsRequest;
using messages::AlterConfigsResponse;
using ResourceConfigs = AlterConfigsRequest::AlterConfigsResource;

// Removes all existing configs and sets those of the request.
ConfigAlterations replacement(const ConfigMap& existing, const ResourceConfigs& resource) {
  ConfigAlterations alterations;
  for (const auto& [name, value] : existing) {
    alterations[name] = {static_cast<std::int8_t>(ConfigOperation::remove), std::nullopt};
  }
  for (const auto& config : resource.configs) {
    alterations[config.name] = {static_cast<std::int8_t>(ConfigOperation::set), config.value};
  }
  return alterations;
}

std::optional<ApiError> replace_configs(const HandlerContext& context, const ResourceConfigs& resource,
                                        RecordList& records, StaleElrs& stale_elrs) {
  if (resource.resource_type == broker_logger_resource_type) {
    return ApiError{ErrorCode::invalid_request, "Unexpected resource type BROKER_LOGGER."};
  }
  const ConfigResource target{static_cast<ConfigResourceType>(resource.resource_type),
                              std::string(resource.resource_name)};
  const ConfigMap& existing = context.image.configs().of(target.type, target.name);
  return alter_resource_configs(context, target, replacement(existing, resource), false, records, stale_elrs);
}

}  // namespace

AlterConfigsResponse alter_configs(const HandlerContext& context, const AlterConfigsRequest& request,
                                   RecordList& records) {
  return walk_at_once<ConfigReplacementsInSteps>(context, request, records);
}

bool ConfigReplacementsInSteps::step(const HandlerContext&, WalkBudget& budget, RecordList& records) {
  return resources_.step(kept_.get(), request_, budget, records, response,
                         [&](const ResourceConfigs& resource, RecordList& to, StaleElrs& stale_elrs) {
                           return replace_configs(kept_.get(), resource, to, stale_elrs);
                         });
}

}  // namespace hayward::core
