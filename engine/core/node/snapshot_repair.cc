// See snapshot_repair.h.
#include "engine/core/node/snapshot_repair.h"

namespace hayward::core {

bool repairs_from_committed_state(const NodeState& node) {
  return node.snapshots.writer.must_replace() && !node.active && node.image_end <= node.raft.committed;
}

MonoTime poll_snapshot_repair(NodeState& node, const Time& now, Effects& out) {
  auto& stall = node.snapshots.writer.stall;
  if (!node.snapshots.writer.must_replace() || node.raft.quorum.leading() == nullptr ||
      node.raft.quorum.is_only_voter() || node.image_end <= node.raft.committed) {
    stall.reset();
    return mono_never;
  }
  if (!stall || stall->committed != node.raft.committed)
    stall = Snapshotter::Stall{node.raft.committed, now.mono + ms_to_ns(node.config.fetch_timeout_ms)};
  if (now.mono < stall->until) return stall->until;
  raft::Context context = node.raft_context(now, out);
  raft::resign(context, "nothing is committed, and a voter may wait for the replacement of the damaged snapshot");
  return now.mono;
}

void snapshot_rewritten(NodeState& node, const SnapshotInfo& snapshot, const Time& now, Effects& out) {
  node.raft.log.snapshot_written(snapshot.id, snapshot.size);
  if (node.raft.quorum.leading() == nullptr) return;
  // The two files differ. In a new epoch, no replica continues a download of the old file with parts of the new one.
  raft::Context context = node.raft_context(now, out);
  raft::resign(context, "the damaged snapshot was replaced, and its downloads must begin again");
}

}  // namespace hayward::core
