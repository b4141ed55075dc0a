// HaywardStatus: Hayward's own API for the command `hayward status`. It describes the quorum, the brokers and their
// leases.
// Owner: the node. Runs on shard 0, in every state.
#pragma once

#include <functional>
#include <string_view>

#include "engine/base/time.h"
#include "engine/core/node/node_state.h"
#include "engine/core/node/report.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"

namespace hayward::core {

// The response also contains uncommitted data, such as the end offset of the log.
messages::HaywardStatusResponse status(NodeState& node, const Time& now);

// Adds the counts of topics and partitions, and the names of some that are in trouble. `hayward status` calls this by
// itself for Java's controller.
void add_partition_status(const Report& report, Arena& arena, messages::HaywardStatusResponse& response);

// Answers a request with RuleToCount. The response has only the count of one slice of the topics, and the place at
// which the next request goes on. The count stays at -1 if no such pattern is in force.
messages::HaywardStatusResponse count_of_rule(NodeState& node, const messages::HaywardStatusRequest& request,
                                              const std::function<bool(std::string_view)>& may_describe);

}  // namespace hayward::core
