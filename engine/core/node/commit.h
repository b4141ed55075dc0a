// What the controller does when the high watermark rises.
// Owner: the node. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

// Call this after each event. If there are new commits, a follower replays them. A leader sends the responses that have
// waited for them, and becomes the active controller after the first commit of its epoch, as soon as its image is
// ready. Both also finish a snapshot that has waited for these commits.
void process_commits(NodeState& node, const Time& now, Effects& out);

}  // namespace hayward::core
