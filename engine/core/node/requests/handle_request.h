// Handles a request from its bytes to its response. Start reading here to follow a request through the controller.
// Owner: the node. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

// Returns the response in `out`, or keeps the request until its response can be sent, or closes the connection because
// the request cannot be decoded or its API is not supported.
void handle_request(NodeState& node, const Request& request, const Time& now, Effects& out);

// Handles the next part of a long request. Returns true after the last part.
bool handle_part(NodeState& node, const Request& request, RequestParts& parts, const Time& now, Effects& out);

// See Node::is_from_voter().
bool is_from_voter(const NodeState& node, const Request& request);

}  // namespace hayward::core
