// See quorum.h.
#include "engine/core/raft/state/quorum.h"

#include <limits>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::core::raft {
namespace {

Role initial_role(const ReplicaKey& self, const QuorumState& stored, Epoch epoch) {
  Unattached unattached;
  if (stored.epoch != epoch) return unattached;
  if (stored.leader == self.id) return Resigned{};
  if (stored.voted != no_node) unattached.voted = ReplicaKey{stored.voted, stored.voted_directory};
  unattached.leader = stored.leader;
  return unattached;
}

bool same_election(const QuorumState& a, const QuorumState& b) {
  return a.epoch == b.epoch && a.leader == b.leader && a.voted == b.voted && a.voted_directory == b.voted_directory;
}

}  // namespace

Quorum::Quorum(ReplicaKey self, const VoterHistory& voters, const std::optional<QuorumState>& stored, Epoch log_epoch)
    : self_(self),
      voters_(voters),
      epoch_(stored ? std::max(stored->epoch, log_epoch) : log_epoch),
      written_(stored.value_or(QuorumState{})) {
  role_ = initial_role(self_, written_, epoch_);
}

NodeId Quorum::leader() const {
  if (leading() != nullptr) return self_.id;
  if (const auto* follower = as<Follower>()) return follower->leader;
  if (const auto* prospective = as<Prospective>()) return prospective->leader;
  if (const auto* unattached = as<Unattached>()) return unattached->leader;
  return no_node;
}

const std::vector<Endpoint>* Quorum::leader_endpoints() const {
  if (const auto* follower = as<Follower>()) return &follower->leader_endpoints;
  const auto* prospective = as<Prospective>();
  return prospective != nullptr && !prospective->leader_endpoints.empty() ? &prospective->leader_endpoints : nullptr;
}

Leader* Quorum::leading() {
  Leader* leader = as<Leader>();
  return leader != nullptr && durable() ? leader : nullptr;
}

bool Quorum::has_live_leader(MonoTime now) const {
  if (leading() != nullptr) return true;
  const auto* follower = as<Follower>();
  return follower != nullptr && follower->has_live_leader(now);
}

bool Quorum::has_recent_leader(MonoTime now) const {
  if (as<Prospective>() != nullptr) return watch_.in_early_pre_vote();
  const auto* follower = as<Follower>();
  return follower != nullptr ? follower->has_recent_leader(now) : leading() != nullptr;
}

std::optional<ReplicaKey> Quorum::voted() const {
  if (const auto* follower = as<Follower>()) return follower->voted;
  if (const auto* prospective = as<Prospective>()) return prospective->voted;
  if (const auto* unattached = as<Unattached>()) return unattached->voted;
  return as<Candidate>() != nullptr ? std::optional(self_) : std::nullopt;
}

void Quorum::become_unattached(Epoch epoch, NodeId leader, MonoTime election_at, Effects& out) {
  HAYWARD_ASSERT(epoch > epoch_ || (epoch == epoch_ && as<Prospective>() != nullptr),
                 "R18: unattached in a higher epoch, or after a lost pre-vote");
  Unattached next{.voted = epoch == epoch_ ? voted() : std::nullopt, .leader = leader, .election_at = election_at};
  epoch_ = epoch;
  role_ = std::move(next);
  persist(out);
}

bool Quorum::may_vote_for(const ReplicaKey& candidate) const {
  if (as<Unattached>() == nullptr && as<Prospective>() == nullptr) return false;
  const std::optional<ReplicaKey> given = voted();
  return given ? same_replica(*given, candidate) : leader() == no_node;
}

void Quorum::vote_for(const ReplicaKey& candidate, MonoTime election_at, Effects& out) {
  HAYWARD_ASSERT(may_vote_for(candidate), "R2: one vote in an epoch, and none after its leader is known");
  // A repeated request must not shorten a timeout that was extended for slow disks.
  if (const auto* before = as<Unattached>(); before != nullptr && before->voted) {
    election_at = std::max(election_at, before->election_at);
  }
  role_ = Unattached{.voted = candidate, .leader = no_node, .election_at = election_at};
  persist(out);
}

void Quorum::become_prospective(MonoTime timeout_at) {
  HAYWARD_ASSERT(may_become_candidate(), "R18: only a voter starts an election");
  HAYWARD_ASSERT(as<Leader>() == nullptr && as<Prospective>() == nullptr,
                 "R18: a leader or a prospective replica does not become prospective");
  Prospective next{.voted = voted(),
                   .leader = leader(),
                   .leader_endpoints = {},
                   .leader_gone = false,
                   .timeout_at = timeout_at,
                   .election = {}};
  if (auto* follower = as<Follower>()) {
    next.leader_endpoints = std::move(follower->leader_endpoints);
    next.leader_gone = follower->leader_gone;
  }
  next.election.granted_by(self_.id);
  role_ = std::move(next);
}

bool Quorum::become_candidate(MonoTime timeout_at, Effects& out) {
  HAYWARD_ASSERT(as<Prospective>() != nullptr, "R18: only a prospective replica becomes a candidate");
  if (epoch_.value == std::numeric_limits<Epoch::value_type>::max()) return false;
  epoch_ = Epoch{epoch_.value + 1};
  Candidate next{.timeout_at = timeout_at, .lost = false, .election = {}};
  next.election.granted_by(self_.id);
  role_ = std::move(next);
  persist(out);
  return true;
}

void Quorum::become_leader(Offset log_end, Offset flushed, const Time& now, Effects& out) {
  const auto* candidate = as<Candidate>();
  HAYWARD_ASSERT(candidate != nullptr && durable() && candidate->election.won(voters_.last()),
                 "R1: only a majority of the votes makes a candidate the leader");
  HAYWARD_ASSERT(flushed <= log_end, "R10: a new leader counts only records that it has");
  std::vector<NodeId> granting(candidate->election.granted().begin(), candidate->election.granted().end());
  role_ = Leader(self_, log_end, flushed, std::move(granting), voters_.last(), now.mono);
  persist(out);
}

void Quorum::follow(Epoch epoch, NodeId leader, std::vector<Endpoint> endpoints, MonoTime fetch_deadline,
                    Effects& out) {
  HAYWARD_ASSERT(leader != self_.id && !endpoints.empty(),
                 "R18: a follower has another node as leader, with endpoints");
  HAYWARD_ASSERT(epoch > epoch_ || (epoch == epoch_ && as<Leader>() == nullptr && as<Resigned>() == nullptr),
                 "R1: one leader in an epoch");
  Follower next;
  next.leader = leader;
  next.leader_endpoints = std::move(endpoints);
  next.fetch_deadline = fetch_deadline;
  if (epoch == epoch_) next.voted = voted();
  epoch_ = epoch;
  role_ = std::move(next);
  persist(out);
}

void Quorum::resign(MonoTime election_at) {
  const auto* leader = as<Leader>();
  HAYWARD_ASSERT(leader != nullptr, "R18: only a leader resigns");
  role_ = Resigned{.election_at = election_at, .successors = leader->successors(voters_.last()), .informed_voters = {}};
}

QuorumState Quorum::current_state() const {
  QuorumState state;
  state.epoch = epoch_;
  state.leader = as<Leader>() != nullptr || as<Resigned>() != nullptr ? self_.id : leader();
  const std::optional<ReplicaKey> vote = voted();
  state.voted = vote ? vote->id : no_node;
  state.kraft_version = voters_.kraft_version();
  if (state.kraft_version == 0) {
    state.voters = voters_.last().ids();
  } else if (vote) {
    state.voted_directory = vote->directory;
  }
  return state;
}

void Quorum::persist(Effects& out) {
  QuorumState state = current_state();
  if (same_election(state, written_)) return;
  HAYWARD_ASSERT(state.epoch >= written_.epoch, "R4: the epoch on disk never decreases");
  const bool may_change_vote = state.epoch != written_.epoch || written_.voted == no_node || state.leader == self_.id;
  HAYWARD_ASSERT(may_change_vote || state.voted == written_.voted, "R2: a vote stays on disk for its epoch");
  written_ = state;
  ++last_token_;
  // If this event has already caused a write of quorum-state, replace that write: only the last state matters.
  for (Effect& effect : out) {
    auto* earlier = std::get_if<PersistQuorumState>(&effect);
    if (earlier != nullptr && earlier->token == last_token_ - 1) {
      *earlier = {std::move(state), last_token_};
      return;
    }
  }
  out.push_back(PersistQuorumState{std::move(state), last_token_});
}

}  // namespace hayward::core::raft
