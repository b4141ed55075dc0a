// See voter_requests.h.
#include "engine/core/raft/voters/voter_requests.h"

#include <algorithm>

#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/controller_registration_request.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "schemas/messages/update_raft_voter_request.h"
#include "schemas/messages/update_raft_voter_response.h"

namespace hayward::core::raft {
namespace {

using namespace messages;

template <class Request>
void ask_leader(Context& context, const Request& request) {
  const Follower& follower = *context.quorum.as<Follower>();
  send(context, follower.leader, follower.leader_endpoints, Lane::requests, request);
}

void ask_for_update(Context& context) {
  UpdateRaftVoterRequest request;
  request.cluster_id = context.config.cluster_id;
  request.current_leader_epoch = context.quorum.epoch();
  request.voter_id = context.config.node_id;
  request.voter_directory_id = context.config.directory_id;
  add_own_addresses(context, request.listeners);
  const Voter self = self_voter(context.config);
  request.kraft_version_feature = {self.min_kraft_version, self.max_kraft_version};
  ask_leader(context, request);
}

void ask_to_join(Context& context) {
  AddRaftVoterRequest request;
  request.cluster_id = context.config.cluster_id;
  request.timeout_ms = static_cast<std::int32_t>(context.config.fetch_timeout_ms);
  request.voter_id = context.config.node_id;
  request.voter_directory_id = context.config.directory_id;
  add_own_addresses(context, request.listeners);
  request.ack_when_committed = false;
  ask_leader(context, request);
}

// The voter set has an entry with this node's id, but with a different directory id, probably because this node's disk
// was replaced. This old entry must be removed before this node can be added.
void ask_to_remove(Context& context, const Voter& former) {
  RemoveRaftVoterRequest request;
  request.cluster_id = context.config.cluster_id;
  request.voter_id = former.id;
  request.voter_directory_id = former.directory;
  ask_leader(context, request);
}

bool needs_update(const Context& context, const Follower& follower) {
  if (context.voters.kraft_version() == 0) return !follower.has_updated;
  return !same_entry(*context.voters.last().find(context.config.node_id), self_voter(context.config));
}

// Returns whether the leader has granted the request. If not, logs a line with the leader's name, `refusal` and the
// reason.
template <class Response>
bool is_granted(Context& context, const PeerReply& reply, const std::string& refusal, bool warns = true) {
  const auto response = read_answer<Response>(context, reply);
  if (response && response->error_code == ErrorCode::none) return true;
  if (!warns) return false;
  std::string why = response ? std::string(name(response->error_code)) : "its response cannot be decoded";
  if constexpr (requires { response->error_message; }) {
    if (response && response->error_message) why += ", " + std::string(*response->error_message);
  }
  context.warn_about(reply.peer, reply.api_key, name_of(reply.peer) + " " + refusal + ": " + why);
  return false;
}

// A new leader refuses until it has committed a record, so the first refusal is a normal part of an election.
void update_answered(Context& context, const PeerReply& reply) {
  auto* follower = context.quorum.as<Follower>();
  if (follower == nullptr || follower->leader != reply.peer) return;
  // Kafka 3.9 stores no addresses in a static quorum, which does not need them.
  const auto response = read_answer<UpdateRaftVoterResponse>(context, reply);
  if (response && response->error_code == ErrorCode::unsupported_version && context.voters.kraft_version() == 0) return;
  follower->has_updated = is_granted<UpdateRaftVoterResponse>(
      context, reply, "does not store the addresses of this voter", /*warns=*/follower->update_was_refused);
  if (!follower->has_updated) follower->update_was_refused = true;
}

}  // namespace

MonoTime poll_voter_requests(Context& context) {
  auto* follower = context.quorum.as<Follower>();
  const bool voter = context.quorum.is_voter();
  const bool joins = !voter && context.config.auto_join && context.may_join && context.voters.kraft_version() > 0;
  if (!follower->fetched || !(voter ? needs_update(context, *follower) : joins)) return mono_never;
  const MonoTime at =
      std::max(follower->voter_request_at, context.peer_requests.next_request_time(follower->leader, Lane::requests));
  if (context.now.mono < at) return at;
  follower->voter_request_at = context.after_ms(context.config.fetch_timeout_ms);
  const Voter* former = context.voters.last().find(context.config.node_id);
  if (voter) ask_for_update(context);
  else if (former != nullptr) ask_to_remove(context, *former);
  else ask_to_join(context);
  return follower->voter_request_at;
}

void voter_request_answered(Context& context, const PeerReply& reply) {
  switch (reply.api_key) {
    case AddRaftVoterRequest::api_key:
      is_granted<AddRaftVoterResponse>(context, reply, "does not make this node a voter yet");
      break;
    case RemoveRaftVoterRequest::api_key:
      is_granted<RemoveRaftVoterResponse>(context, reply,
                                          "does not remove the old directory of this node from the voters");
      break;
    case ControllerRegistrationRequest::api_key:
      is_granted<ControllerRegistrationResponse>(context, reply, "does not register this controller");
      break;
    default: update_answered(context, reply);
  }
}

}  // namespace hayward::core::raft
