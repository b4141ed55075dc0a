// The jobs that make the image follow the log: replay and undo. They can stop in the middle of a batch, and even of a
// record. Nobody may see half of a change, so everything that decides from the image waits for image_is_ready(). Raft
// does not need the image and continues: a node can fetch, vote and be elected while its image is behind its log.
// Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {

// Whether a request of an earlier step is still deciding on its records, or replaying them. They count on the next
// offsets of the log, so nothing else may be appended.
inline bool is_amid_a_request(const NodeState& node) { return node.image_work.change || node.waiting.holds_image(); }

// Whether the image ends with a whole batch, and no request holds it. On a leader, this must be the last batch of the
// log.
inline bool image_is_ready(const NodeState& node) {
  return node.image_work.idle() && !node.waiting.holds_image() &&
         (!node.raft.led_epoch || node.image_end == node.raft.log.end());
}

bool has_records_to_replay(const NodeState& node);
// If a record cannot be replayed, the node fails.
void replay_records(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

// Cancels the work on the records from `from` on, and leaves them to undo_records(). A batch must begin at `from`.
void begin_undo(NodeState& node, Offset from);
void undo_records(NodeState& node, WalkBudget& budget, const Time& now, Effects& out);

}  // namespace hayward::core
