// The log of a simulated controller. Keeps batches in memory and flushes them after a delay, one group at a time. A
// crash loses everything that was not flushed.
// Owner: SimController.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/base/batch.h"
#include "engine/base/prng.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/start.h"
#include "schemas/runtime/bytes.h"

namespace hayward::sim {

class SimLog {
 public:
  explicit SimLog(std::uint64_t seed) : prng_(seed) {}

  // From now on, each write takes a random time in this range.
  void set_latency(std::int64_t min_ns, std::int64_t max_ns);
  // From now on, a write of quorum-state takes as long as this many writes. The real log syncs a file and its folder.
  void set_syncs_per_state(int syncs) { syncs_per_state_ = syncs; }

  void append(BatchPtr batch, std::int64_t now_ns);
  void persist(const core::QuorumState& state, std::uint64_t token, std::int64_t now_ns);
  void write_snapshot(core::WriteSnapshot snapshot, std::int64_t now_ns);
  // Removes the batches from `end` on. If some of them were already flushed, a crash before the next flush may bring
  // them back.
  void truncate(Offset end);
  // Writes a part of a snapshot that the leader has sent. After the last part, the snapshot replaces the log.
  void write_snapshot_part(core::WriteSnapshotPart part, std::int64_t now_ns);

  // Returns what has completed by `now_ns`, in order.
  std::vector<core::Event> take_completions(std::int64_t now_ns);
  std::int64_t next_completion_ns() const;

  // Simulates a power failure: unflushed batches and unfinished writes are lost.
  void crash();
  core::LogState state() const;

  // Returns whole batches: the first one contains the offset `from`, and the last one begins before `to`. They have at
  // most `max_bytes`, but the first batch is returned even if it is larger.
  Buffer read(Offset from, Offset to, std::int32_t max_bytes) const;
  Buffer read_snapshot(core::SnapshotId id, std::int64_t position, std::int32_t length) const;

  const std::vector<BatchPtr>& batches() const { return batches_; }
  Offset start() const { return start_; }
  Offset end() const { return batches_.empty() ? start_ : Offset{batches_.back()->last.value + 1}; }
  Offset flushed_end() const { return flushed_end_; }
  const std::optional<core::QuorumState>& quorum_state() const { return quorum_state_; }
  // The batches of the newest snapshot; nullptr if there is none.
  const std::vector<Buffer>* newest_snapshot() const;

 private:
  struct Completion {
    std::int64_t at_ns;
    core::Event event;
  };
  void install(core::SnapshotId id);
  void begin_flush(std::int64_t now_ns);
  std::int64_t latency();

  Prng prng_;
  std::int64_t min_latency_ns_ = 100'000;
  std::int64_t max_latency_ns_ = 2'000'000;
  int syncs_per_state_ = 1;
  std::vector<BatchPtr> batches_;
  std::int64_t last_persist_ns_ = 0;
  Offset start_{0};
  Offset flushed_end_{0};
  std::vector<BatchPtr> cut_;        // flushed batches that were truncated since the last flush
  std::optional<Completion> flush_;  // the flush in progress
  std::vector<Completion> others_;   // writes of the quorum state and of snapshots
  std::optional<core::QuorumState> quorum_state_;
  std::map<std::uint64_t, core::QuorumState> persisting_;  // by token
  std::map<core::SnapshotId, std::vector<Buffer>> snapshots_;
  std::map<core::SnapshotId, std::vector<Buffer>> writing_;
  Buffer loading_;  // a snapshot that is being fetched from the leader
};

}  // namespace hayward::sim
