// See begin_quorum_epoch.h.
#include "engine/core/raft/requests/begin_quorum_epoch.h"

#include <vector>

#include "engine/core/raft/requests/election_response.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {
namespace {

using messages::BeginQuorumEpochRequest;
using messages::BeginQuorumEpochResponse;

std::vector<Endpoint> endpoints_in(const BeginQuorumEpochRequest& request) {
  std::vector<Endpoint> endpoints;
  for (const auto& e : request.leader_endpoints) {
    if (!e.host.empty() && e.port != 0) endpoints.push_back({std::string(e.name), std::string(e.host), e.port, 0});
  }
  return endpoints;
}

// Cancels an election that this node has started or planned, because the announcement of the leader shows that it is
// alive.
void cancel_election_against(Context& context, NodeId leader) {
  context.quorum.watch().end_early_pre_vote(context);
  if (auto* follower = context.quorum.as<Follower>(); follower != nullptr && follower->leader == leader) {
    follower->leader_gone = false;
    follower->early_election_at = mono_never;
    return;
  }
  const auto* prospective = context.quorum.as<Prospective>();
  if (prospective == nullptr || prospective->leader != leader || prospective->leader_endpoints.empty()) return;
  context.quorum.follow(context.quorum.epoch(), leader, prospective->leader_endpoints, context.fetch_timeout(),
                        context.out);
}

// `leader` claims to lead `epoch`. Follows it, or returns an error if the claim cannot be true.
ErrorCode handle_claim(Context& context, NodeId leader, Epoch epoch, const std::vector<Endpoint>& endpoints) {
  const Quorum& quorum = context.quorum;
  if (epoch < quorum.epoch()) return ErrorCode::fenced_leader_epoch;
  const bool has_endpoint = !endpoints.empty() || context.voters.last().find(leader) != nullptr;
  if (epoch > quorum.epoch()) {
    const bool possible = leader != quorum.self().id && has_endpoint && may_raise_epoch(context, {leader, {}}, epoch);
    if (!possible) return ErrorCode::unknown_leader_epoch;
  } else if (quorum.leader() == no_node && leader != quorum.self().id && has_endpoint) {
    // Accept the claim, because this node does not know the leader of its epoch yet. The leader need not be one of the
    // voters that this node knows, because the voters may have changed while this node was stopped.
  } else if (leader != quorum.leader()) {
    return ErrorCode::invalid_voter_key;
  }
  if (!note_leader(context, epoch, leader, endpoints)) return ErrorCode::unknown_leader_epoch;
  cancel_election_against(context, leader);
  return ErrorCode::none;
}

}  // namespace

BeginQuorumEpochResponse begin_quorum_epoch(Context& context, const RequestInfo& call,
                                            const BeginQuorumEpochRequest& request) {
  using Response = BeginQuorumEpochResponse;
  const StateView view = context.view();
  if (!cluster_matches(view, request.cluster_id)) return refuse_all<Response>(ErrorCode::inconsistent_cluster_id);
  const auto* p = only_metadata_partition(request);
  if (p == nullptr || p->leader_id < NodeId{0}) return refuse_all<Response>(ErrorCode::invalid_request);

  if (!addresses({request.voter_id, p->voter_directory_id}, view.quorum.self())) {
    return answer_partition<Response>(view, call, ErrorCode::invalid_voter_key, false);
  }
  const ErrorCode error = handle_claim(context, p->leader_id, p->leader_epoch, endpoints_in(request));
  return answer_partition<Response>(view, call, error, may_name_leader(view, p->leader_id, error));
}

bool send_begin_quorum_epoch(Context& context, const Voter& voter) {
  BeginQuorumEpochRequest request;
  request.cluster_id = context.config.cluster_id;
  request.voter_id = voter.id;
  BeginQuorumEpochRequest::PartitionData partition;
  partition.partition_index = metadata_partition;
  partition.voter_directory_id = voter.directory;
  partition.leader_id = context.quorum.self().id;
  partition.leader_epoch = context.quorum.epoch();
  add_metadata_partition(request, partition, context.arena);
  add_own_addresses(context, request.leader_endpoints);
  return send(context, voter.id, voter.endpoints, Lane::requests, request);
}

RequestResult begin_quorum_epoch_answered(Context& context, const PeerReply& reply) {
  const auto response = read_answer<BeginQuorumEpochResponse>(context, reply);
  const auto* p = response ? only_partition(response->topics) : nullptr;
  if (p == nullptr) return RequestResult::nothing;
  note_leader_in(context, *response, *p);
  // A leader that has been replaced must expect refusals, and its epoch is now that of its successor.
  if (context.quorum.as<Leader>() == nullptr) return RequestResult::progress;
  if (response->error_code != ErrorCode::none || p->error_code != ErrorCode::none) {
    context.warn_about(reply.peer, reply.api_key,
                       name_of(reply.peer) + " does not accept this node as the leader of epoch " +
                           std::to_string(context.quorum.epoch().value) + ": it " + describe_response(response, p));
  }
  return RequestResult::progress;
}

}  // namespace hayward::core::raft
