// AlterConfigs (33): replaces all dynamic configs of a resource. Configs that the request does not list are removed.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include "engine/core/control/configs/alter_each_resource.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_configs_response.h"

namespace hayward::core {

// Each resource is changed completely or not at all, independent of the other resources. Errors of a resource:
// - unsupported_version: unknown resource type
// - invalid_request: the resource is listed twice, has an invalid name, or is a logger
// - invalid_topic_exception, invalid_config, unknown_topic_or_partition, broker_id_not_registered
// - policy_violation, for all resources: the request needs more than 10,000 records or 8 MiB
messages::AlterConfigsResponse alter_configs(const HandlerContext& context,
                                             const messages::AlterConfigsRequest& request, RecordList& records);

// The same in steps (node/requests/walk_in_parts.h). Older releases of MirrorMaker repeat the configs of all topics
// with this API. The image must not change until the response is encoded.
class ConfigReplacementsInSteps {
 public:
  using Request = messages::AlterConfigsRequest;
  using Response = messages::AlterConfigsResponse;
  static constexpr auto list = &Response::responses;
  static constexpr bool repeats_items = true;
  static constexpr bool checks_size_itself = true;

  ConfigReplacementsInSteps(const HandlerContext& context, const Request& request, Arena& arena)
      : request_(request), kept_(context, arena) {}
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  const Request& request_;
  const KeptContext kept_;
  EachResource resources_;
};

}  // namespace hayward::core
