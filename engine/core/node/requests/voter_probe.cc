// See voter_probe.h.
#include "engine/core/node/requests/voter_probe.h"

#include <algorithm>
#include <utility>

#include "engine/core/metadata_version.h"
#include "engine/core/node/node_state.h"
#include "engine/core/node/replay.h"
#include "engine/core/node/requests/handle_request.h"
#include "engine/core/raft/requests/peer_answer.h"
#include "engine/core/raft/state/context.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/api_versions_response.h"

namespace hayward::core {
namespace {

using messages::ApiVersionsRequest;
using messages::ApiVersionsResponse;

// How long the probe waits for a response: half the default of controller.quorum.request.timeout.ms. So a voter that
// sends an unreachable address gets an error response before its own request times out.
constexpr std::int64_t probe_timeout_ms = 1000;
// ApiVersions responses below version 4 omit features whose minimum level is 0.
constexpr std::int16_t api_versions_version = 4;

void read_range(VoterProbe& probe, const ApiVersionsResponse& response) {
  for (const auto& feature : response.supported_features) {
    if (feature.name != kraft_version_feature) continue;
    probe.min_kraft_version = feature.min_version;
    probe.max_kraft_version = feature.max_version;
  }
}

// Handles the waiting request again. This time, the result of the probe is known.
void finish_voter_probe(NodeState& node, const Time& now, Effects& out) {
  for (const WaitingRequest& waiting : node.waiting.take(WaitFor::voter)) {
    handle_request(node, waiting.request->request, now, out);
  }
  node.voter_probe.reset();
}

}  // namespace

void start_voter_probe(NodeState& node, const Voter& voter, const Time& now, Effects& out) {
  raft::Context context = node.raft_context(now, out);
  if (node.raft.peer_requests.in_flight(probe_peer, raft::Lane::requests))
    return;  // an earlier probe has timed out, but its request is still in flight
  ApiVersionsRequest request;
  request.client_software_name = "hayward";
  request.client_software_version = "0";  // must not be empty
  if (!raft::send_as(api_versions_version, context, probe_peer, voter.endpoints, raft::Lane::requests, request)) return;
  node.voter_probe = std::make_unique<VoterProbe>();
  node.voter_probe->token = std::get<SendToPeer>(out.back()).token;
  node.voter_probe->deadline = context.after_ms(probe_timeout_ms);
}

void voter_probe_answered(NodeState& node, const PeerReply& reply, const Time& now, Effects& out) {
  raft::Context context = node.raft_context(now, out);
  node.raft.peer_requests.answered(reply, now.mono, node.raft.prng);
  VoterProbe* probe = node.voter_probe.get();
  if (probe == nullptr || probe->token != reply.token) return;
  const auto response = reply.failed ? std::nullopt : raft::read_answer<ApiVersionsResponse>(context, reply);
  const bool reached = response && response->error_code == ErrorCode::none;
  probe->state = reached ? VoterProbe::State::reached : VoterProbe::State::not_reached;
  if (reached) read_range(*probe, *response);
  node.arena.reset();
  poll_voter_probe(node, now, out);
}

MonoTime poll_voter_probe(NodeState& node, const Time& now, Effects& out) {
  // No record about the voters can be appended in the middle of a large change or of a walk.
  if (!node.voter_probe || is_amid_a_request(node)) return mono_never;
  if (node.voter_probe->state == VoterProbe::State::waiting) {
    if (now.mono < node.voter_probe->deadline) return node.voter_probe->deadline;
    node.voter_probe->state = VoterProbe::State::not_reached;
  }
  finish_voter_probe(node, now, out);
  return mono_never;
}

void end_voter_probe(NodeState& node, const Time& now, Effects& out) {
  if (!node.voter_probe) return;
  node.voter_probe->state = VoterProbe::State::waiting;  // so that the request is refused
  finish_voter_probe(node, now, out);
}

}  // namespace hayward::core
