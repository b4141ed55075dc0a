// IncrementalAlterConfigs (44): sets and deletes single dynamic configs, and adds or removes entries of list values.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include "engine/core/control/configs/alter_each_resource.h"
#include "engine/core/control/configs/loggers.h"
#include "engine/core/control/configs/long_config_request.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"

namespace hayward::core {

// Each resource is changed completely or not at all, independent of the other resources. Errors of a resource:
// - unsupported_version: unknown resource type
// - invalid_request: the resource is listed twice or has an invalid name; an operation is unknown or has no value
// - invalid_topic_exception, invalid_config, unknown_topic_or_partition, broker_id_not_registered
// - policy_violation, for all resources: the request needs more than 10,000 records or 8 MiB
// A change of a BROKER_LOGGER resource sets a level in `loggers`. The new level is not stored, so
// it is lost when the process ends. If `loggers` is nullptr, such a change fails.
messages::IncrementalAlterConfigsResponse incremental_alter_configs(
    const HandlerContext& context, const messages::IncrementalAlterConfigsRequest& request, RecordList& records,
    Loggers* loggers = nullptr);

// The same in steps (node/requests/walk_in_parts.h), without loggers. The image must not change until the response is
// encoded.
class ConfigChangesInSteps {
 public:
  using Request = LongConfigRequest;
  using Response = messages::IncrementalAlterConfigsResponse;
  static constexpr auto list = &Response::responses;
  static constexpr bool repeats_items = true;
  static constexpr bool checks_size_itself = true;

  ConfigChangesInSteps(const HandlerContext& context, const Request& request, Arena& arena)
      : request_(request), kept_(context, arena) {}
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  const Request& request_;
  const KeptContext kept_;
  EachResource resources_;
  Arena scratch_;  // for the configs of one resource
};

}  // namespace hayward::core
