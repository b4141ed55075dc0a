// Fencing, draining or unregistering a broker with many partitions is done in slices of
// NodeConfig::partitions_per_slice partitions, about 1 ms each. This is one of the jobs of jobs.h.
// Owner: the node. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

// Fences brokers whose leases have expired: brokers with few partitions immediately, brokers with many partitions in
// slices.
void fence_expired(NodeState& node, const LeasesExpired& expired, const Time& now, Effects& out);

// Does the next slice.
void run_slice(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

// Whether the commits keep up with the appended records. If they do not, new slices must wait, because uncommitted
// records take memory.
bool commits_keep_up(const NodeState& node);

// Call this after each event. Cancels the changes that are no longer needed.
void drop_outdated_broker_changes(NodeState& node);

}  // namespace hayward::core
