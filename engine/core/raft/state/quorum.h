// This node's state in the quorum: epoch, vote and role, and all changes from one role to another. A change that must
// survive a restart is written to quorum-state (PersistQuorumState). Until that write has finished, durable() is false
// and this node must not send a message that depends on the change (invariant R3).
// Owner: the node. Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "engine/core/raft/guards/disk_watch.h"
#include "engine/core/raft/guards/leader_watch.h"
#include "engine/core/raft/roles/candidate.h"
#include "engine/core/raft/roles/follower.h"
#include "engine/core/raft/roles/leader.h"
#include "engine/core/raft/roles/prospective.h"
#include "engine/core/raft/roles/resigned.h"
#include "engine/core/raft/roles/unattached.h"
#include "engine/core/raft/state/replica_key.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/storage_effects.h"
#include "engine/core/types.h"

namespace hayward::core {
class Effects;  // engine/core/effect.h
}  // namespace hayward::core

namespace hayward::core::raft {

using Role = std::variant<Unattached, Prospective, Candidate, Leader, Follower, Resigned>;

// A leader has said that it gives up its epoch. Only operators need to know this after the role has changed.
struct Resignation {
  Epoch epoch{-1};
  NodeId leader = no_node;
  bool hands_over = false;  // it has chosen one successor, as in a transfer
};

class Quorum {
 public:
  // Starts in the epoch from quorum-state or in the epoch of the log's last record, whichever is higher. No timer runs
  // yet. A node that led this epoch before its restart starts as Resigned (invariant R12).
  Quorum(ReplicaKey self, const VoterHistory& voters, const std::optional<QuorumState>& stored, Epoch log_epoch);

  const ReplicaKey& self() const { return self_; }
  Epoch epoch() const { return epoch_; }
  // The leader of epoch(); no_node if it is not known.
  NodeId leader() const;
  // The endpoints that the leader has announced; nullptr if this node is the leader, or if the leader has announced
  // none. The voter set may contain the leader's endpoints even if this returns nullptr.
  const std::vector<Endpoint>* leader_endpoints() const;
  // The state of this node as the leader. nullptr if it is not the leader, or if quorum-state is not on disk yet.
  Leader* leading();
  const Leader* leading() const { return const_cast<Quorum*>(this)->leading(); }
  // Whether this node leads, but accepts no changes because it is about to hand over (transfer.h).
  bool hands_over() const { return leading() != nullptr && leading()->transfer.has_value(); }
  const Role& role() const { return role_; }
  template <class R>
  R* as() {
    return std::get_if<R>(&role_);
  }
  template <class R>
  const R* as() const {
    return std::get_if<R>(&role_);
  }

  bool is_voter() const { return voters_.last().has(self_); }
  // Whether this node may become a candidate. A removed voter may still become a candidate until its removal is
  // committed, because it can be the only replica whose log is long enough to win.
  bool may_become_candidate() const { return voters_.may_be_voter(self_); }
  bool has_voter(NodeId id) const { return voters_.last().find(id) != nullptr; }
  bool is_only_voter() const { return is_voter() && voters_.last().size() == 1; }
  // Whether this node leads, or follows a leader that answers its fetches. While this is true, this node accepts a
  // higher epoch only from voters.
  bool has_live_leader(MonoTime now) const;
  // Like has_live_leader(), but only the fetch timeout counts. A shorter silence is no news for an operator.
  bool has_recent_leader(MonoTime now) const;
  // The replica that this node voted for in epoch().
  std::optional<ReplicaKey> voted() const;

  // These functions change the role. They assert that Kafka's state machine allows the change (invariant R18) and that
  // the epoch does not become lower (invariant R4).

  // Becomes unattached in a higher epoch, or in the same epoch after a lost pre-vote. In the same epoch the vote of
  // this node stays valid. `leader` may be known although its endpoints are not.
  void become_unattached(Epoch epoch, NodeId leader, MonoTime election_at, Effects& out);
  // Votes for `candidate` in this epoch. Only allowed if may_vote_for(candidate).
  void vote_for(const ReplicaKey& candidate, MonoTime election_at, Effects& out);
  void become_prospective(MonoTime timeout_at);
  // Moves to the next epoch and votes for itself. If this is already the last epoch (2147483647), returns false and
  // changes nothing.
  [[nodiscard]] bool become_candidate(MonoTime timeout_at, Effects& out);
  // Becomes the leader after a majority has voted for this candidate. The epoch begins at `log_end`.
  void become_leader(Offset log_end, Offset flushed, const Time& now, Effects& out);
  // Follows `leader` in `epoch`, which must not be lower than ours. `endpoints` must not be empty.
  void follow(Epoch epoch, NodeId leader, std::vector<Endpoint> endpoints, MonoTime fetch_deadline, Effects& out);
  // Gives up leadership. The file quorum-state still names this node as the leader. So after a restart, the node begins
  // in the resigned role and cannot lead the same epoch again.
  void resign(MonoTime election_at);

  // Whether this node may vote for `candidate` in this epoch. Only an unattached or prospective node may vote: if it
  // has already voted for this candidate, or if it has not voted yet and knows no leader. The caller must also check
  // that the candidate's log is at least as up to date as the log of this node.
  bool may_vote_for(const ReplicaKey& candidate) const;

  // Called when the write of quorum-state with this token has finished.
  void persisted(std::uint64_t token) { durable_token_ = std::max(durable_token_, token); }
  bool durable() const { return durable_token_ == last_token_; }
  // Writes quorum-state if it has changed.
  void persist(Effects& out);
  // Keeps the resignation with the highest epoch that this node has reached.
  void note_resignation(const Resignation& resignation) {
    if (resignation.epoch >= resignation_.epoch && resignation.epoch <= epoch_) resignation_ = resignation;
  }
  const Resignation& last_resignation() const { return resignation_; }
  LeaderWatch& watch() { return watch_; }
  const LeaderWatch& watch() const { return watch_; }
  DiskWatch& disk() { return disk_; }
  const DiskWatch& disk() const { return disk_; }

 private:
  QuorumState current_state() const;

  ReplicaKey self_;
  const VoterHistory& voters_;
  Epoch epoch_;
  Role role_;
  QuorumState written_;  // the newest state that is on disk or being written
  std::uint64_t last_token_ = 0;
  std::uint64_t durable_token_ = 0;
  LeaderWatch watch_;
  DiskWatch disk_;
  Resignation resignation_;
};

}  // namespace hayward::core::raft
