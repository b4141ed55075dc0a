// Fences a broker on evidence that its process has ended (control/brokers/broker_watch.h). The records are the same as
// after an expired lease. The lease itself runs on, and keeps out another broker that has the same id by mistake.
// Runs on shard 0.
#pragma once

#include "engine/core/node/node_state.h"

namespace hayward::core {

// Keeps the evidence until the job can use it, or until it is outdated. Each attempt that fails brings new evidence, so
// a decision that has lacked a witness is soon made again.
void note_watch_news(NodeState& node, const WatchNews& news, const Time& now, Effects& out);

// The job (jobs.h). It decides on one broker at a time, and only while no other broker is leaving its ISRs, so that it
// sees which replicas remain.
bool can_fence_crashed(const NodeState& node, const Time& now);
void fence_crashed(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

}  // namespace hayward::core
