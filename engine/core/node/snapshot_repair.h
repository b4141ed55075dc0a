// Replaces a damaged snapshot by a new one from memory (invariant S8).
//
// Usually the active controller writes the next snapshot early. But a snapshot may contain only committed records, and
// the next commit may need a voter that waits for this very snapshot. A leader that cannot commit therefore resigns,
// which takes the uncommitted records out of its image. It then writes the committed state, even if it is elected again
// in the meantime. That snapshot can have the same id as the damaged one.
// Runs on shard 0.
#pragma once

#include "engine/core/node/node_state.h"

namespace hayward::core {

// Whether the node writes a replacement although it is not the active controller and may know no high watermark.
bool repairs_from_committed_state(const NodeState& node);
// Returns when to call it again.
MonoTime poll_snapshot_repair(NodeState& node, const Time& now, Effects& out);
// Call this when a new file has taken the place of the newest snapshot, under the same id.
void snapshot_rewritten(NodeState& node, const SnapshotInfo& snapshot, const Time& now, Effects& out);

}  // namespace hayward::core
