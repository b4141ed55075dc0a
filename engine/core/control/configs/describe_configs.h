// DescribeConfigs (32): the effective configs of resources, with the source of each value and its synonyms.
// Owner: engine/core/control. Runs on shard 0, also on controllers that are not active.
#pragma once

#include "engine/core/control/configs/loggers.h"
#include "engine/core/control/request/context.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"

namespace hayward::core {

// Every controller answers this request, not only the active one. If `context.image` has uncommitted records, the
// caller must keep the response until they are committed. The response never holds documentation, nor the values of
// passwords and of keys with an unknown type. Errors of a resource:
// - unknown_topic_or_partition, invalid_topic_exception
// - invalid_request: the resource is another broker, or has an empty name or an unknown type
// - topic_authorization_failed, group_authorization_failed, cluster_authorization_failed
// If `loggers` is nullptr, a BROKER_LOGGER resource has no configs.
messages::DescribeConfigsResponse describe_configs(const HandlerContext& context,
                                                   const messages::DescribeConfigsRequest& request,
                                                   const Loggers* loggers = nullptr);

}  // namespace hayward::core
