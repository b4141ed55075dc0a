// See end_quorum_epoch.h.
#include "engine/core/raft/requests/end_quorum_epoch.h"

#include <algorithm>

#include "engine/core/raft/requests/election_response.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {
namespace {

using messages::EndQuorumEpochRequest;
using messages::EndQuorumEpochResponse;
using EndedPartition = EndQuorumEpochRequest::PartitionData;

constexpr std::int64_t max_election_backoff_ms = 1000;  // controller.quorum.election.backoff.max.ms

// This node's place in the list of successors that the resigning leader proposes.
struct Place {
  std::size_t position = 0;
  std::size_t list_size = 0;  // 0: this node is not in the list
};

Place find_place(const Context& context, const EndedPartition& p) {
  Place place;
  std::size_t position = 0;
  for (const auto& candidate : p.preferred_candidates) {
    const ReplicaKey key{candidate.candidate_id, candidate.candidate_directory_id};
    if (place.list_size == 0 && same_replica(key, context.quorum.self()))
      place = {position, p.preferred_candidates.size()};
    ++position;
  }
  position = 0;
  for (const NodeId id : p.preferred_successors) {
    if (place.list_size == 0 && id == context.quorum.self().id) place = {position, p.preferred_successors.size()};
    ++position;
  }
  return place;
}

// How long this node waits before it starts an election, by Kafka's rule: the first successor does not wait, the second
// one waits for a short time, and each later one waits twice as long as the one before it.
std::int64_t election_wait_ms(const Place& place) {
  if (place.list_size == 0) return max_election_backoff_ms;
  if (place.position == 0) return 0;
  const std::size_t steps = std::min<std::size_t>(place.list_size - 1, 62);
  const std::int64_t first = max_election_backoff_ms >> steps;
  return std::min(max_election_backoff_ms, first << std::min<std::size_t>(place.position - 1, 10));
}

// The pre-vote protects a working leader. If that leader has itself chosen this node, there is nothing to protect.
void skip_pre_vote(Context& context, NodeId leader) {
  Quorum& quorum = context.quorum;
  if (quorum.leader() != leader || context.stopping || !may_start_election(context)) return;
  if (quorum.as<Follower>() != nullptr) quorum.become_prospective(context.election_timeout());
  auto* prospective = quorum.as<Prospective>();
  if (prospective == nullptr) return;
  context.log_line(LogLevel::info, name_of(leader) + " hands over to this node; starting an election");
  for (const Voter* voter : other_voters(context)) prospective->election.granted_by(voter->id);
}

// A leader that stops names all other voters as successors. Of two voters, that cannot be told from a transfer.
bool is_transfer(const Context& context, const EndedPartition& p) {
  return p.preferred_candidates.size() + p.preferred_successors.size() == 1 && context.voters.last().size() > 2;
}

// Checks whether the sender can have been the leader of this epoch. If so, schedules an election.
ErrorCode handle_resignation(Context& context, const EndedPartition& p) {
  Quorum& quorum = context.quorum;
  if (p.leader_epoch < quorum.epoch()) return ErrorCode::fenced_leader_epoch;
  if (p.leader_epoch > quorum.epoch()) {
    const ReplicaKey sender{p.leader_id, {}};
    if (p.leader_id == quorum.self().id || !may_raise_epoch(context, sender, p.leader_epoch)) {
      return ErrorCode::unknown_leader_epoch;
    }
    note_leader(context, p.leader_epoch, no_node, {});
  } else if (quorum.leader() != no_node && p.leader_id != quorum.leader()) {
    return ErrorCode::invalid_voter_key;
  }
  const Place place = find_place(context, p);
  // If the only successor has failed, the others must not all start their elections at the same moment.
  const std::int64_t turn_ms =
      place.list_size == 0 ? rank_among_voters_except(context, p.leader_id) * wait_per_rank_ms : 0;
  const MonoTime election_at = context.after_ms(election_wait_ms(place) + turn_ms);
  if (auto* follower = quorum.as<Follower>(); follower != nullptr && follower->leader == p.leader_id) {
    follower->leader_gone = true;
    follower->early_election_at = election_at;
  } else if (auto* unattached = quorum.as<Unattached>(); unattached != nullptr && quorum.is_voter()) {
    unattached->election_at = std::min(unattached->election_at, election_at);
  }
  // Of two voters, the other one is always the only successor, and the pre-vote of the old leader is enough.
  if (place.list_size == 1 && context.voters.last().size() > 2) skip_pre_vote(context, p.leader_id);
  return ErrorCode::none;
}

}  // namespace

EndQuorumEpochResponse end_quorum_epoch(Context& context, const RequestInfo& call,
                                        const EndQuorumEpochRequest& request) {
  using Response = EndQuorumEpochResponse;
  const StateView view = context.view();
  if (!cluster_matches(view, request.cluster_id)) return refuse_all<Response>(ErrorCode::inconsistent_cluster_id);
  const auto* p = only_metadata_partition(request);
  if (p == nullptr || p->leader_id < NodeId{0}) return refuse_all<Response>(ErrorCode::invalid_request);

  const ErrorCode error = handle_resignation(context, *p);
  // The election can overtake this request, which then still says why it took place.
  if (error == ErrorCode::none || error == ErrorCode::fenced_leader_epoch)
    context.quorum.note_resignation({p->leader_epoch, p->leader_id, is_transfer(context, *p)});
  return answer_partition<Response>(view, call, error, may_name_leader(view, p->leader_id, error));
}

bool send_end_quorum_epoch(Context& context, const Voter& voter) {
  const Resigned& resigned = *context.quorum.as<Resigned>();
  EndQuorumEpochRequest request;
  request.cluster_id = context.config.cluster_id;
  EndQuorumEpochRequest::PartitionData partition;
  partition.partition_index = metadata_partition;
  partition.leader_id = context.quorum.self().id;
  partition.leader_epoch = context.quorum.epoch();
  for (const ReplicaKey& key : resigned.successors) {
    partition.preferred_candidates.push_back(context.arena, {key.id, key.directory});
    partition.preferred_successors.push_back(context.arena, key.id);
  }
  add_metadata_partition(request, partition, context.arena);
  // Always send our endpoints: a Java peer may exit if it does not know them.
  add_own_addresses(context, request.leader_endpoints);
  return send(context, voter.id, voter.endpoints, Lane::requests, request);
}

RequestResult end_quorum_epoch_answered(Context& context, const PeerReply& reply) {
  const auto response = read_answer<EndQuorumEpochResponse>(context, reply);
  const auto* p = response ? only_partition(response->topics) : nullptr;
  if (p == nullptr) return RequestResult::nothing;
  note_leader_in(context, *response, *p);
  if (auto* resigned = context.quorum.as<Resigned>()) resigned->informed_voters.insert(reply.peer);
  return RequestResult::progress;
}

}  // namespace hayward::core::raft
