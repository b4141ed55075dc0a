// FetchSnapshot: decodes the request and encodes the response. raft/requests/fetch_snapshot.h decides on its content.
// Owner: the node. Runs on shard 0.
#pragma once

#include "engine/core/authorizer/access_rules.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

void handle_fetch_snapshot(NodeState& node, const Request& request, Decision access, const Time& now, Effects& out);

}  // namespace hayward::core
