// See replay.h.
#include "engine/core/node/replay.h"

#include <algorithm>
#include <string>
#include <utility>

namespace hayward::core {
namespace {

// A follower replays only committed records (invariant C15). A leader needs its whole log. But a long tail waits for
// the leader's first commit, because the image then need not remember how to undo it. So does any tail
// while a damaged snapshot must be replaced (snapshot_repair.h).
Offset replay_end(const NodeState& node) {
  const RaftState& raft = node.raft;
  if (!raft.led_epoch) return raft.committed;
  const auto tail = static_cast<std::size_t>(raft.log.end().value - raft.committed.value);
  if (node.snapshots.writer.must_replace() && raft.high_watermark() == no_offset) return raft.committed;
  return tail <= node.config.max_uncommitted_records ? raft.log.end() : raft.committed;
}

// Returns nullptr if the image has all batches that it should have.
const BatchPtr* next_batch_to_replay(const NodeState& node) {
  const Offset end = replay_end(node);
  if (node.image_end >= end) return nullptr;
  const auto& batches = node.raft.uncommitted.batches();
  const auto at =
      std::ranges::lower_bound(batches, node.image_end, {}, [](const BatchPtr& batch) { return batch->base; });
  return at != batches.end() && (*at)->last < end ? &*at : nullptr;
}

// Returns true if the batch is complete.
bool replay_batch(NodeState& node, BatchReplay& work, WalkBudget& budget, Effects& out) {
  const EncodedBatch& batch = *work.batch;
  for (; work.next; work.next = work.records.next()) {
    if (budget.spent()) return false;
    const BatchRecord& record = *work.next;
    if (batch.control) {
      node.image.advance(record.offset);
      budget.charge(1);
      continue;
    }
    const auto complete = node.image.replay_part(record.value.value_or(Bytes{}), record.offset, budget);
    if (!complete) node.fail("a record of the metadata log cannot be applied: " + complete.error().to_string(), out);
    if (!complete || !*complete) return false;
    node.migration.follow(record.value.value_or(Bytes{}));
  }
  if (const auto error = work.records.error()) {
    node.fail("metadata log, batch at offset " + std::to_string(batch.base.value) + ": " + std::string(name(*error)),
              out);
    return false;
  }
  node.image_end = Offset{batch.last.value + 1};
  node.note_timestamp(batch.last, batch.append_wall_ms);
  node.snapshots.writer.appended(batch.bytes.size());
  return true;
}

}  // namespace

bool has_records_to_replay(const NodeState& node) {
  return node.image_work.batch != nullptr || (node.image_work.idle() && next_batch_to_replay(node) != nullptr);
}

void replay_records(NodeState& node, WalkBudget& budget, const Time&, Effects& out) {
  node.image.set_committed(Offset{node.raft.committed.value - 1});
  if (node.image_work.batch) {
    // The step ends with this batch. Otherwise a node that is far behind would almost never have a ready image.
    if (replay_batch(node, *node.image_work.batch, budget, out)) node.image_work.batch.reset();
    return;
  }
  while (!budget.spent()) {
    const BatchPtr* batch = next_batch_to_replay(node);
    if (batch == nullptr) return;
    const Bytes bytes = (*batch)->bytes;
    BatchReplay work{*batch, RecordIterator(*parse_batch_header(bytes), bytes), std::nullopt};
    work.next = work.records.next();
    if (replay_batch(node, work, budget, out)) continue;
    node.image_work.batch = std::make_unique<BatchReplay>(std::move(work));
    return;
  }
}

void begin_undo(NodeState& node, Offset from) {
  if (node.image_end < from) return;  // the image has not reached these records
  node.image_work = {};
  node.image_work.undoing = true;
  node.image_end = from;
}

void undo_records(NodeState& node, WalkBudget& budget, const Time&, Effects&) {
  if (node.image.revert_to(Offset{node.image_end.value - 1}, budget)) node.image_work.undoing = false;
}

}  // namespace hayward::core
