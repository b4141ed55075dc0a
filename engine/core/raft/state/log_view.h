// What the core knows about the log without reading it: its start and end, its epochs and its snapshots. It is updated
// with the effects that the core emits and the events that the log sends.
// Owner: the node. Runs on shard 0.
#pragma once

#include <optional>
#include <vector>

#include "engine/core/raft/state/epochs.h"
#include "engine/core/start.h"
#include "engine/core/types.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

// The snapshot that `kafka-storage format` writes. It is never offered to other replicas.
using core::bootstrap_snapshot;

// The result of comparing a replica's fetch offset and last fetched epoch with this log.
struct FetchPosition {
  enum class Kind : std::uint8_t { valid, diverging, snapshot };
  Kind kind = Kind::valid;
  EpochEnd diverging;   // if `kind` is diverging: where the replica must truncate its log
  SnapshotId snapshot;  // if `kind` is snapshot: the snapshot that the replica must load
};

class LogView {
 public:
  explicit LogView(const LogState& recovered);

  Offset start() const { return start_; }
  Offset end() const { return end_; }
  Offset flushed() const { return flushed_; }
  const EpochIndex& epochs() const { return epochs_; }
  // The epoch of the last record, which may be in a snapshot; 0 if nothing was ever written.
  Epoch last_epoch() const;

  // All complete snapshots, the oldest first, including the bootstrap snapshot.
  const std::vector<SnapshotInfo>& snapshots() const { return snapshots_; }
  const SnapshotInfo* find_snapshot(SnapshotId id) const;  // nullptr if it is missing or damaged
  // The newest snapshot that may be offered to other replicas; nullptr if there is none.
  const SnapshotInfo* latest_snapshot() const;

  // Compares a replica's position with this log, by Kafka's rules. Offset and epoch must not be negative.
  FetchPosition check(Offset fetch_offset, Epoch last_fetched_epoch) const;

  void appended(Epoch epoch, Offset base, Offset end);
  void flushed_to(Offset end);
  // The log was truncated: everything from `end` on is gone.
  void truncated(Offset end);
  // True while this node writes a part of the leader's snapshot to disk. The complete snapshot will replace the whole
  // log. The node must not fetch during that time: the fetched records would be lost with the old log, although the
  // leader may already count them as stored.
  void set_loading(bool loading) { loading_ = loading; }
  bool loading() const { return loading_; }
  // Whether this node has lost flushed records and has not fetched all of them again yet. While this is true, it must
  // not vote (invariant S2).
  bool must_refetch() const { return flushed_ < refetch_to_; }
  // A snapshot has replaced the whole log. The log is now empty and starts at the end of the snapshot.
  void replaced_by(const SnapshotInfo& snapshot);
  void snapshot_written(SnapshotId id, std::int64_t size);
  void snapshot_damaged(SnapshotId id) { damaged_snapshot_ = id; }
  // Retention removed the log below `start`, and the snapshots that end below it.
  void set_log_start(Offset start);

 private:
  const SnapshotInfo* earliest_snapshot() const { return snapshots_.empty() ? nullptr : &snapshots_.front(); }
  EpochEnd end_of(Epoch epoch) const;
  void set_flushed(Offset flushed);

  Offset start_;
  Offset end_;
  Offset flushed_;
  Offset refetch_to_;  // lost records below this offset must be fetched again; 0: none
  bool loading_ = false;
  EpochIndex epochs_;
  std::vector<SnapshotInfo> snapshots_;
  std::optional<SnapshotId> damaged_snapshot_;
};

}  // namespace hayward::core::raft
