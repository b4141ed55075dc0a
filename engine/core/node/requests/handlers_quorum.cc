// See handlers.h: requests about the quorum, the controllers, the features and this node.
#include "engine/core/control/quorum/controller_registration.h"
#include "engine/core/control/quorum/describe_quorum.h"
#include "engine/core/control/quorum/unregister_controller.h"
#include "engine/core/control/quorum/update_features.h"
#include "engine/core/control/request/access.h"
#include "engine/core/node/events/event_notes.h"
#include "engine/core/node/requests/api_versions.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/kraft_version.h"
#include "engine/core/raft/guards/leader_probe.h"
#include "engine/core/raft/requests/begin_quorum_epoch.h"
#include "engine/core/raft/requests/end_quorum_epoch.h"
#include "engine/core/raft/requests/vote.h"

namespace hayward::core {
namespace {

using namespace messages;

// Responses of raft show no metadata, so they need not wait for a commit.
template <class Request, class Handle>
Outcome handle_election_request(HandlerCall& call, Handle&& handle) {
  Request request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  call.node.was_reached = true;
  raft::Context context = call.node.raft_context(call.now, call.out);
  return outcome_with(call, handle(context, call.raft(), request), WaitFor::nothing);
}

// Returns the ids of the voters, and of the observers that fetch from this leader.
std::vector<NodeId> replicas(const raft::VoterHistory& voters, const raft::Leader& leader, MonoTime now) {
  std::vector<NodeId> ids = voters.last().ids();
  for (const auto& [key, progress] : leader.observers(now)) ids.push_back(key.id);
  return ids;
}

}  // namespace

Outcome handle_api_versions(HandlerCall& call) {
  const std::int16_t version = call.context.api_version;
  if (version < ApiVersionsRequest::min_version || version > ApiVersionsRequest::max_version) {
    Outcome outcome;
    outcome.wait = WaitFor::nothing;
    outcome.response = encode_response(call.correlation_id, 0, unsupported_api_versions(call.node.arena));
    outcome.errors.add(ApiVersionsRequest::api_key, ErrorCode::unsupported_version);
    return outcome;
  }
  ApiVersionsRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (const auto response = raft::probe_response(call.node.raft.quorum.watch().is_on(), request, call.node.arena)) {
    return outcome_with(call, *response, WaitFor::nothing);
  }
  // The response contains only committed feature levels, so it need not wait for a commit. A node that has just started
  // does not know any committed levels yet.
  const RaftState& raft = call.node.raft;
  const FeatureView features{call.node.published.features,
                             raft.voters.kraft_version_at(Offset{raft.committed.value - 1}),
                             call.node.config.unstable_feature_versions};
  return outcome_with(call, api_versions(features, version, request, call.node.arena), WaitFor::nothing);
}

Outcome handle_vote(HandlerCall& call) { return handle_election_request<VoteRequest>(call, raft::vote); }
Outcome handle_begin_quorum_epoch(HandlerCall& call) {
  return handle_election_request<BeginQuorumEpochRequest>(call, raft::begin_quorum_epoch);
}
Outcome handle_end_quorum_epoch(HandlerCall& call) {
  return handle_election_request<EndQuorumEpochRequest>(call, raft::end_quorum_epoch);
}

Outcome handle_describe_quorum(HandlerCall& call) {
  DescribeQuorumRequest request;
  auto refused = decode_request(call, request);
  const auto describe = [&] {
    auto response = describe_quorum(call.node.raft_view(), call.raft(), request, call.now);
    // `hayward quorum status` shows this text. Kafka's tools ignore it, because there is no error code.
    std::string problem = lost_metadata(call.node, call.now.mono).problem;
    if (problem.empty() && !call.node.active) problem = call.node.raft.history.conflict();
    if (!problem.empty() && response.error_code == ErrorCode::none) response.error_message = problem;
    return outcome_with(call, response, WaitFor::nothing);
  };
  Outcome outcome = refused ? std::move(*refused) : describe();
  outcome.not_controller = call.access == Decision::allowed && call.node.raft.quorum.leading() == nullptr;
  return outcome;
}

Outcome handle_update_features(HandlerCall& call) {
  UpdateFeaturesRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  if (!call.is_active()) return refuse_request(call, request, ErrorCode::not_controller);
  const raft::VoterHistory& voters = call.node.raft.voters;
  const raft::Leader& leader = *call.node.raft.quorum.leading();
  const QuorumFeatures raft{voters.kraft_version(), why_not_raise_kraft_version(call.node.config, voters, leader),
                            replicas(voters, leader, call.now.mono)};
  const UpdateFeaturesOutcome decided = update_features(call.handler(), raft, request, call.records);
  if (decided.kraft_version) {
    const std::string old_value = "level " + std::to_string(voters.kraft_version());
    raise_kraft_version(call.node, *decided.kraft_version, call.now, call.out);
    events::note_request(
        call.node, call.context, events::Kind::feature, voters.last_offset(),
        [&] { return "feature \"kraft.version\" was set to level " + std::to_string(voters.kraft_version()); },
        old_value);
  }
  // Write the next no-op record soon: this also registers the controller, if the new metadata.version allows that.
  if (!call.records.empty()) call.node.timers.set(Timer::no_op, call.now.mono);
  call.pace = Pace::in_steps;
  return encode_and_append(call, request, decided.response);
}

Outcome handle_controller_registration(HandlerCall& call) {
  return change_metadata<ControllerRegistrationRequest>(call, controller_registration, broker_change);
}

Outcome handle_unregister_controller(HandlerCall& call) {
  return change_metadata<UnregisterControllerRequest>(call, unregister_controller);
}

}  // namespace hayward::core
