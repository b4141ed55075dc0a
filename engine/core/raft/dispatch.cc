// See dispatch.h.
#include "engine/core/raft/dispatch.h"

#include <algorithm>
#include <optional>

#include "engine/core/raft/requests/begin_quorum_epoch.h"
#include "engine/core/raft/requests/end_quorum_epoch.h"
#include "engine/core/raft/requests/fetch_from_leader.h"
#include "engine/core/raft/requests/vote.h"
#include "engine/core/raft/voters/voter_requests.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/controller_registration_request.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/update_raft_voter_request.h"
#include "schemas/messages/vote_request.h"

namespace hayward::core::raft {

bool begin(Context& context) {
  Quorum& quorum = context.quorum;
  if (quorum.is_only_voter()) {
    quorum.become_prospective(context.election_timeout());
    return quorum.become_candidate(context.election_timeout(), context.out);
  }
  quorum.persist(context.out);
  if (const auto* unattached = quorum.as<Unattached>(); unattached != nullptr && unattached->leader != no_node) {
    note_leader(context, quorum.epoch(), unattached->leader, {});
  }
  return true;
}

MonoTime poll(Context& context) {
  DiskWatch& disk = context.quorum.disk();
  disk.observe(context);
  const MonoTime watch_at = context.quorum.watch().poll(context);
  // If the work of a role changes the role or the epoch, continue with the work of the new role. The limit of 4 rounds
  // only prevents an endless loop.
  MonoTime next = mono_never;
  for (int i = 0; i < 4 && !disk.holds_timeouts(context.now.mono); ++i) {
    const std::size_t role = context.quorum.role().index();
    const Epoch epoch = context.quorum.epoch();
    if (context.quorum.as<Unattached>() != nullptr) next = poll_unattached(context);
    else if (context.quorum.as<Prospective>() != nullptr) next = poll_guarded_prospective(context);
    else if (context.quorum.as<Candidate>() != nullptr) next = poll_candidate(context);
    else if (context.quorum.as<Follower>() != nullptr) next = poll_follower(context);
    else if (context.quorum.as<Leader>() != nullptr) next = poll_leader(context);
    else next = poll_resigned(context);
    if (context.quorum.role().index() == role && context.quorum.epoch() == epoch) break;
  }
  context.leader_search.report_if_due(context);
  disk.observe(context);
  return std::min({next, watch_at, disk.report_if_due(context)});
}

namespace {

RequestResult read_response(Context& context, const PeerReply& reply, const InFlightRequest& request) {
  if (request.lane == Lane::probes) return RequestResult::progress;  // LeaderWatch has read it
  switch (request.api_key) {
    case messages::VoteRequest::api_key: return vote_answered(context, reply, request);
    case messages::BeginQuorumEpochRequest::api_key: return begin_quorum_epoch_answered(context, reply);
    case messages::EndQuorumEpochRequest::api_key: return end_quorum_epoch_answered(context, reply);
    case messages::FetchRequest::api_key: return fetch_answered(context, reply, request);
    case messages::UpdateRaftVoterRequest::api_key:
    case messages::AddRaftVoterRequest::api_key:
    case messages::RemoveRaftVoterRequest::api_key:
    case messages::ControllerRegistrationRequest::api_key:
      voter_request_answered(context, reply);
      return RequestResult::progress;
    default: return RequestResult::nothing;
  }
}

}  // namespace

void peer_replied(Context& context, const PeerReply& reply) {
  const std::optional<InFlightRequest> request = context.peer_requests.answered(reply, context.now.mono, context.prng);
  if (!request) return;
  context.quorum.watch().peer_replied(context, reply);
  if (auto* follower = context.quorum.as<Follower>(); follower != nullptr && follower->leader == reply.peer)
    follower->leader_refuses = reply.refused;
  if (reply.failed) {
    context.history.note_failed_request(context, reply.peer);
    if (reply.highest_version < 0) {
      const char* answer = reply.refused ? "refuses the connection" : "does not answer";
      context.leader_search.note_answer(reply.peer, reply.unresolved ? "has a name that cannot be looked up" : answer);
    }
    return;
  }
  const RequestResult result = read_response(context, reply, *request);
  context.peer_requests.note_result(reply.peer, request->lane, result, context.committed, context.now.mono,
                                    context.prng);
}

void flushed(Context& context, Offset end) {
  context.log.flushed_to(end);
  Leader* leader = context.quorum.as<Leader>();
  if (leader == nullptr) return;
  leader->flushed(context.log.flushed(), context.voters.last());
  if (context.quorum.leading() != nullptr && leader->high_watermark() != no_offset)
    commit_up_to(context, leader->high_watermark());
}

}  // namespace hayward::core::raft
