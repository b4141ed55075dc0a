// Fences a broker on evidence that its process has ended (shards/crash_detector.h). The records are the same as after
// an expired lease. The lease itself runs on, and keeps out another broker that has the same id by mistake.
// Owner: Node. Runs on shard 0.
#pragma once

#include "engine/core/node/node_state.h"

namespace hayward::core {

void fence_crashed(NodeState& node, const BrokerCrashed& crashed, const Time& now, Effects& out);

}  // namespace hayward::core
