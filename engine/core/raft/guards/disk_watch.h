// Raft's timeouts assume that a write takes no time. This part measures the writes of this node, and corrects the two
// things that go wrong otherwise.
//
// Slow disks. An election needs four writes of quorum-state, one after the other: the candidate's, the voter's, the
// leader's and the follower's. If they take longer than the timeouts, each election is cancelled by the next one. So
// the time that a node waits for its own disk does not count for its timeouts, and in an election it expects the other
// disks to be as slow as its own. They may be slower, so it also waits longer after several epochs without a leader.
//
// A hanging disk. The leader serves new records from memory, so the followers never notice that it stores nothing. The
// age of a write alone is no reason to resign, because the next leader's disk may be just as slow. The leader resigns
// if another voter has long stored what it is still writing, and the others can elect a leader without it (R20).
// Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/base/time.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

struct Context;

// Operators see a write of this age as a problem.
inline constexpr std::int64_t stalled_write_ms = 1000;

class DiskWatch {
 public:
  // Notes which writes have begun or ended, and extends the timeouts of the role. Call it before and after the role
  // does its work.
  void observe(Context& context);
  // Logs a write that does not end. Returns when to call it again.
  MonoTime report_if_due(Context& context);
  // Only for the leader: resigns if its disk hangs. Returns when to call it again.
  MonoTime resign_if_hanging(Context& context);

  // The age of the oldest open write to the log or to quorum-state; 0 if none is open.
  std::int64_t open_write_ms(MonoTime now) const;
  // When the leader reports that it last had the whole log: now, as in Kafka, or the beginning of a stalled write.
  std::int64_t caught_up_wall_ms(const Time& now) const;
  // Whether a slow write of quorum-state is open. The node can send nothing then (R3), so no timeout may expire.
  bool holds_timeouts(MonoTime now) const;
  // How much longer than the election timeout this node waits for the result of an election.
  std::int64_t election_patience_ns(const Context& context) const;
  // A random time that a candidate also waits after a split vote; 0 on a fast disk. A candidate is silent while it
  // writes its vote, so rivals that begin within one write of each other would split the vote again and again.
  std::int64_t draw_backoff_ns(Context& context) const;

 private:
  void state_written(Context& context);
  void log_written(Context& context);

  MonoTime state_since_ = mono_never;  // when the open write of quorum-state began
  MonoTime log_since_ = mono_never;    // when the open write to the log began
  Offset flushed_ = no_offset;         // the flushed end of the log at that time
  std::int64_t last_state_ns_ = 0;     // how long the last write of quorum-state took; 0 if it was not slow

  Epoch epoch_{0};
  std::int64_t epochs_without_leader_ = 0;

  MonoTime outrun_since_ = mono_never;  // since when another voter has stored a part of the open write
  MonoTime resign_at_ = mono_never;

  MonoTime next_report_at_{INT64_MIN};
  MonoTime reported_since_ = mono_never;  // the beginning of the write that was logged as open
};

}  // namespace hayward::core::raft
