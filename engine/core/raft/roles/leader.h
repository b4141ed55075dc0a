// The leader role: knows how far each voter has stored the log and computes the high watermark from that. Checks that a
// majority still fetches, and remembers the observers that fetch.
// Owner: raft/state/quorum.h. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/limits.h"
#include "engine/core/raft/guards/transfer.h"
#include "engine/core/raft/state/replica_key.h"
#include "engine/core/raft/voters/voters.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

struct Context;

// The fetch position of another replica.
struct ReplicaProgress {
  Offset end = no_offset;
  Offset leader_end_at_last_fetch = no_offset;
  MonoTime last_fetch;                     // only if has_fetched()
  std::optional<MonoTime> last_caught_up;  // when it last had the leader's whole log

  bool has_fetched() const { return leader_end_at_last_fetch != no_offset; }
  // Kafka's messages have dates, from which tools compute ages. So these count back from the present date, and give the
  // true age also after the system time has jumped. They return -1 for never.
  std::int64_t last_fetch_wall_ms(const Time& now) const;
  std::int64_t last_caught_up_wall_ms(const Time& now) const;
};

struct VoterProgress : ReplicaProgress {
  DirectoryId directory{};
  MonoTime last_contact;             // last Fetch or FetchSnapshot; before the first one: when this entry was created
  MonoTime next_begin_quorum_epoch;  // when to announce this leader to the voter again
};

class Leader {
 public:
  // The leader forgets an observer that has not fetched for this time.
  static constexpr std::int64_t observer_session_ms = 300'000;

  // `epoch_start` is the end of the log, where the epoch will begin. The log is on stable storage up to `flushed`.
  // `granting` are the voters that voted for this leader, including itself.
  Leader(ReplicaKey self, Offset epoch_start, Offset flushed, std::vector<NodeId> granting, const VoterSet& voters,
         MonoTime now);

  const std::vector<NodeId>& granting() const { return granting_; }
  // All records below this offset are committed. It is -1 until a record of this epoch is committed (invariant R9).
  Offset high_watermark() const { return high_watermark_; }

  // Called when this node's log is on stable storage up to `end`. Returns true if the high watermark rose.
  bool flushed(Offset end, const VoterSet& voters);
  // Called when the voter set may have changed.
  void voters_changed(const VoterSet& voters, MonoTime now);

  // Called when `replica` fetches from `fetch_offset`, which must be a valid position in this log. A voter has stored
  // all records below that offset (invariant R11). `log_end` is the end of this node's log. Returns true if the high
  // watermark rose.
  bool fetched(const ReplicaKey& replica, Offset fetch_offset, Offset log_end, const VoterSet& voters, MonoTime now);
  // Called when `replica` sends another request that shows that it is alive (FetchSnapshot).
  void note_contact(const ReplicaKey& replica, const VoterSet& voters, MonoTime now);

  // Stores what a voter has sent with UpdateRaftVoter while kraft.version is 0. The upgrade to kraft.version 1 writes
  // it into the first voters record.
  void note_update(Voter voter) { updates_[voter.id] = std::move(voter); }
  // Returns nullptr if the voter has not sent UpdateRaftVoter to this leader.
  const Voter* update_of(NodeId id) const;

  // Returns nullptr if `id` is this node, or is not a voter.
  const VoterProgress* voter(NodeId id) const;
  // When a voter or an observer with this id has last fetched; nullopt if none has.
  std::optional<MonoTime> last_fetch_of(NodeId id) const;
  // Whether this observer has had the complete log at least once, and has fetched within observer_session_ms.
  bool has_caught_up(const ReplicaKey& observer, MonoTime now) const;
  // The observers that have fetched within observer_session_ms, in the order of their keys.
  std::vector<std::pair<ReplicaKey, ReplicaProgress>> observers(MonoTime now) const;
  // Like observers().size(), but may also count silent ones that are not forgotten yet.
  std::size_t observer_count() const { return observers_.size(); }
  // The last time when this leader was in contact with a majority of the voters; mono_never if this node alone is a
  // majority.
  MonoTime last_majority_contact(const VoterSet& voters) const;
  // The other voters, the one with the longest log first.
  std::vector<ReplicaKey> successors(const VoterSet& voters) const;

  std::optional<Transfer> transfer;  // in progress

  friend MonoTime poll_leader(Context& context);

 private:
  bool update_high_watermark(const VoterSet& voters);
  // Makes room for one more observer.
  void forget_silent_observers(MonoTime now);

  ReplicaKey self_;
  Offset epoch_start_;
  Offset flushed_;
  std::vector<NodeId> granting_;
  Offset high_watermark_ = no_offset;
  std::map<NodeId, VoterProgress> voters_;  // without this node
  std::map<ReplicaKey, ReplicaProgress> observers_;
  MonoTime none_silent_before_{INT64_MIN};  // no observer's session ends before this time
  std::map<NodeId, Voter> updates_;
};

// Announces this leader to the other voters, and resigns if no majority fetches any more (invariant R16). Returns the
// time for the next call of this function.
MonoTime poll_leader(Context& context);

}  // namespace hayward::core::raft
