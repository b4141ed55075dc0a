// See vote.h.
#include "engine/core/raft/requests/vote.h"

#include <algorithm>
#include <utility>

#include "engine/core/raft/requests/election_response.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {
namespace {

using messages::VoteRequest;
using messages::VoteResponse;

constexpr std::int16_t first_with_pre_vote = 2;

// Checks that the candidate's id and log position are valid.
bool well_formed(const VoteRequest::PartitionData& p) {
  if (p.last_offset < Offset{0} || p.last_offset_epoch < Epoch{0} || p.replica_id < NodeId{0}) return false;
  return p.pre_vote ? p.last_offset_epoch <= p.replica_epoch : p.last_offset_epoch < p.replica_epoch;
}

bool up_to_date(const Context& context, const VoteRequest::PartitionData& p) {
  return std::pair(p.last_offset_epoch, p.last_offset) >= std::pair(context.log.last_epoch(), context.log.end());
}

// A pre-vote changes no state. A follower with a working leader refuses it, so that a returning node cannot disturb the
// quorum (invariant R15).
bool grants_pre_vote(const Context& context, const VoteRequest::PartitionData& p) {
  if (context.quorum.as<Leader>() != nullptr || !vote_counts(context) || !up_to_date(context, p)) return false;
  const auto* follower = context.quorum.as<Follower>();
  return follower == nullptr || !follower->has_live_leader(context.now.mono);
}

bool grants_vote(Context& context, const ReplicaKey& candidate, const VoteRequest::PartitionData& p) {
  if (!vote_counts(context) || !context.quorum.may_vote_for(candidate) || !up_to_date(context, p)) return false;
  context.quorum.vote_for(candidate, may_start_election(context) ? context.election_timeout() : mono_never,
                          context.out);
  return true;
}

// The sender of a pre-vote misses the leader. If its log is shorter, it cannot win, but now grants what it may have
// refused before. Without a second request, both nodes would wait for their election timeouts.
void note_rival(Context& context, const VoteRequest::PartitionData& p, bool granted) {
  if (granted) {
    context.quorum.watch().give_way_to(context, p.replica_id, p.last_offset != context.log.end());
  } else if (auto* prospective = context.quorum.as<Prospective>(); prospective != nullptr && !up_to_date(context, p)) {
    prospective->election.forget_refusal(p.replica_id);
  }
}

VoteRequest make_request(const Context& context, const Voter& voter, bool pre_vote) {
  VoteRequest request;
  request.cluster_id = context.config.cluster_id;
  request.voter_id = voter.id;
  VoteRequest::PartitionData partition;
  partition.partition_index = metadata_partition;
  partition.replica_epoch = context.quorum.epoch();
  partition.replica_id = context.quorum.self().id;
  partition.replica_directory_id = context.quorum.self().directory;
  partition.voter_directory_id = voter.directory;
  partition.last_offset_epoch = context.log.last_epoch();
  partition.last_offset = context.log.end();
  partition.pre_vote = pre_vote;
  add_metadata_partition(request, partition, context.arena);
  return request;
}

// The election that the response belongs to; nullptr if the election is over.
Election* election_of(Context& context, const InFlightRequest& request) {
  if (request.epoch != context.quorum.epoch()) return nullptr;
  if (auto* candidate = context.quorum.as<Candidate>()) return request.pre_vote ? nullptr : &candidate->election;
  if (auto* prospective = context.quorum.as<Prospective>()) return request.pre_vote ? &prospective->election : nullptr;
  return nullptr;
}

}  // namespace

VoteResponse vote(Context& context, const RequestInfo& call, const VoteRequest& request) {
  const StateView view = context.view();
  if (!cluster_matches(view, request.cluster_id)) return refuse_all<VoteResponse>(ErrorCode::inconsistent_cluster_id);
  const auto* p = only_metadata_partition(request);
  if (p == nullptr || !well_formed(*p)) return refuse_all<VoteResponse>(ErrorCode::invalid_request);

  const ReplicaKey candidate{p->replica_id, p->replica_directory_id};
  const auto answer = [&](ErrorCode error) {
    return answer_partition<VoteResponse>(view, call, error, candidate.id != view.quorum.leader());
  };
  // If the candidate has the same id as this node, name no leader: if the response named this node, the candidate would
  // believe that it is the leader itself (case P4).
  if (candidate.id == view.quorum.self().id) {
    return answer_partition<VoteResponse>(view, call, ErrorCode::invalid_voter_key, false);
  }
  const EpochEnd its_log{p->last_offset_epoch, p->last_offset};
  context.empty_start.note_candidate(context, candidate.id, its_log);
  if (p->replica_epoch < view.quorum.epoch()) return answer(ErrorCode::fenced_leader_epoch);
  if (!addresses({request.voter_id, p->voter_directory_id}, view.quorum.self())) {
    return answer(ErrorCode::invalid_voter_key);
  }
  if (p->replica_epoch > view.quorum.epoch()) {
    if (!may_raise_epoch(context, candidate, p->replica_epoch)) return answer(ErrorCode::unknown_leader_epoch);
    note_leader(context, p->replica_epoch, no_node, {});
  }
  // An empty candidate takes a refused pre-vote as the sign of a log (R23).
  const bool lacks_records = (!p->pre_vote || p->last_offset > Offset{0}) &&
                             (context.empty_start.refuses(context, candidate.id, its_log) ||
                              context.empty_start.waits_for_voters(context, candidate.id, its_log));
  const bool granted = !lacks_records && context.history.conflict().empty() &&
                       (p->pre_vote ? grants_pre_vote(context, *p) : grants_vote(context, candidate, *p));
  VoteResponse response = answer(ErrorCode::none);
  response.topics[0].partitions[0].vote_granted = granted;
  if (p->pre_vote) note_rival(context, *p, granted);
  return response;
}

bool knows_pre_vote(const Context& context, NodeId voter) {
  return context.peer_requests.version(voter, VoteRequest::api_key, VoteRequest::max_version) >= first_with_pre_vote;
}

MonoTime ask_for_votes(Context& context, Election& election, bool pre_vote) {
  MonoTime next = mono_never;
  for (const Voter* voter : other_voters(context)) {
    if (election.answered(voter->id)) continue;
    if (pre_vote && !knows_pre_vote(context, voter->id)) {  // assume that it would agree
      election.granted_by(voter->id);
      next = context.now.mono;
      continue;
    }
    const MonoTime free_at = context.peer_requests.next_request_time(voter->id, Lane::requests);
    if (context.now.mono >= free_at)
      send(context, voter->id, voter->endpoints, Lane::requests, make_request(context, *voter, pre_vote), pre_vote);
    else next = std::min(next, free_at);
  }
  return next;
}

RequestResult vote_answered(Context& context, const PeerReply& reply, const InFlightRequest& request) {
  const auto response = read_answer<VoteResponse>(context, reply);
  const auto* p = response ? only_partition(response->topics) : nullptr;
  if (p == nullptr || p->error_code != ErrorCode::none)
    context.leader_search.note_answer(reply.peer, describe_response(response, p));
  else
    context.leader_search.note_answer(reply.peer,
                                      p->vote_granted ? "votes for this node" : "does not vote for this node");
  if (p == nullptr) return RequestResult::nothing;
  note_leader_in(context, *response, *p);
  Election* election = election_of(context, request);
  if (election == nullptr) return RequestResult::progress;
  if (request.pre_vote && p->error_code == ErrorCode::none && !p->vote_granted && context.log.end() == Offset{0}) {
    if (context.peer_requests.may_warn(reply.peer, VoteRequest::api_key, context.now.mono))
      context.log_line(LogLevel::info,
                       "the log of this node is empty, so it leaves the election to " + name_of(reply.peer));
    give_up_pre_vote(context);
    return RequestResult::progress;
  }
  if (p->error_code == ErrorCode::none && p->vote_granted) election->granted_by(reply.peer);
  else if (p->error_code == ErrorCode::none || p->error_code == ErrorCode::invalid_voter_key)
    election->refused_by(reply.peer);
  else return RequestResult::nothing;
  return RequestResult::progress;
}

}  // namespace hayward::core::raft
