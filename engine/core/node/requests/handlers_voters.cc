// See handlers.h: requests that change the voters of the quorum. Before the leader adds a voter or changes the address
// of a voter, it checks that it can reach this voter (voter_probe.h). Kafka checks this only for AddRaftVoter, not for
// UpdateRaftVoter (docs/internals/differences.md).
#include <optional>
#include <string>
#include <utility>

#include "engine/core/node/events/event_notes.h"
#include "engine/core/node/requests/handlers.h"
#include "engine/core/node/requests/voter_probe.h"
#include "engine/core/raft/guards/transfer.h"
#include "engine/core/raft/state/control_records.h"
#include "engine/core/raft/voters/add_raft_voter.h"
#include "engine/core/raft/voters/remove_raft_voter.h"
#include "engine/core/raft/voters/update_raft_voter.h"
#include "engine/core/raft/voters/voter_change.h"
#include "schemas/records/no_op_record.h"

namespace hayward::core {
namespace {

using namespace messages;

template <class Request>
Voter voter_of(const Request& request) {
  Voter voter;
  voter.id = request.voter_id;
  voter.directory = request.voter_directory_id;
  for (const auto& each : request.listeners) {
    voter.endpoints.push_back({std::string(each.name), std::string(each.host), each.port, 0});
  }
  return voter;
}

void append_voters(HandlerCall& call, const raft::VoterSet& voters, NodeId changed, const char* what) {
  NodeState& node = call.node;
  BatchBuilder batch(node.raft.log.end(), node.raft.quorum.epoch(), call.now.wall_ms, BatchKind::control);
  raft::add_voters(batch, voters, node.raft.voters, node.arena);
  append_control_batch(node, std::move(batch), call.now, call.out);
  events::note_request(node, call.context, events::Kind::quorum, node.raft.voters.last_offset(),
                       [&] { return "voter " + std::to_string(changed.value) + " was " + what; });
}

// If this node is not the leader, the Envelope response to a broker must have the error NOT_CONTROLLER. Otherwise the
// broker would forward the next request to this node, too.
template <class Response>
Outcome refuse_voter_change(HandlerCall& call, const Response& response) {
  Outcome outcome = outcome_with(call, response, WaitFor::nothing);
  outcome.not_controller = response.error_code == ErrorCode::not_leader_or_follower;
  return outcome;
}

template <class Response>
Outcome refuse_voter_change(HandlerCall& call, Response response, ErrorCode error, std::string_view message) {
  response.error_code = error;
  if constexpr (requires { response.error_message; }) response.error_message = message;
  return outcome_with(call, response, WaitFor::nothing);
}

// Returns nullopt if the probe of the voter has finished. Otherwise starts the probe and lets the request wait for its
// result. If another change of the voters is in progress, refuses the request instead.
template <class Response>
std::optional<Outcome> wait_for_probe(HandlerCall& call, const Voter& voter, const Response& response) {
  NodeState& node = call.node;
  if (node.voter_probe && node.voter_probe->state != VoterProbe::State::waiting) return std::nullopt;
  const bool is_first = node.voter_probe == nullptr;
  if (is_first) start_voter_probe(node, voter, call.now, call.out);
  if (!is_first || !node.voter_probe) {
    return refuse_voter_change(call, response, ErrorCode::request_timed_out,
                               "Another change of the voters is under way.");
  }
  Outcome outcome;
  outcome.wait = WaitFor::voter;
  return outcome;
}

bool supports(const VoterProbe& probe, std::int16_t kraft_version) {
  // Java cannot read a voter whose range of kraft.version begins below 0.
  return 0 <= probe.min_kraft_version && probe.min_kraft_version <= kraft_version &&
         kraft_version <= probe.max_kraft_version;
}

}  // namespace

Outcome handle_add_raft_voter(HandlerCall& call) {
  AddRaftVoterRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  NodeState& node = call.node;
  const auto response = raft::check_add_raft_voter(node.raft_view(), call.raft(), request);
  if (response.error_code != ErrorCode::none) return refuse_voter_change(call, response);
  Voter voter = voter_of(request);
  if (auto waits = wait_for_probe(call, voter, response)) return std::move(*waits);
  const VoterProbe& probe = *node.voter_probe;
  if (probe.state != VoterProbe::State::reached) {
    return refuse_voter_change(call, response, ErrorCode::request_timed_out,
                               "The new voter does not answer at its address.");
  }
  if (!supports(probe, node.raft.voters.kraft_version())) {
    return refuse_voter_change(call, response, ErrorCode::invalid_request,
                               "The new voter does not support this cluster's kraft.version.");
  }
  if (!node.raft.quorum.leading()->has_caught_up({voter.id, voter.directory}, call.now.mono)) {
    return refuse_voter_change(call, response, ErrorCode::request_timed_out,
                               "The new voter has not caught up with the leader's log.");
  }
  voter.min_kraft_version = probe.min_kraft_version;
  voter.max_kraft_version = probe.max_kraft_version;
  append_voters(call, node.raft.voters.last().with(std::move(voter)), request.voter_id, "added");
  return outcome_with(call, response, request.ack_when_committed ? WaitFor::commit : WaitFor::nothing);
}

Outcome handle_remove_raft_voter(HandlerCall& call) {
  RemoveRaftVoterRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  NodeState& node = call.node;
  const auto response = raft::check_remove_raft_voter(node.raft_view(), call.raft(), request);
  if (response.error_code != ErrorCode::none) return refuse_voter_change(call, response);
  if (node.voter_probe) {
    return refuse_voter_change(call, response, ErrorCode::request_timed_out,
                               "Another change of the voters is under way.");
  }
  append_voters(call, node.raft.voters.last().without(request.voter_id), request.voter_id, "removed");
  return outcome_with(call, response, WaitFor::commit);
}

Outcome handle_update_raft_voter(HandlerCall& call) {
  UpdateRaftVoterRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  NodeState& node = call.node;
  const auto response = raft::check_update_raft_voter(node.raft_view(), call.raft(), request);
  if (response.error_code != ErrorCode::none) return refuse_voter_change(call, response);
  Voter voter = voter_of(request);
  voter.min_kraft_version = request.kraft_version_feature.min_supported_version;
  voter.max_kraft_version = request.kraft_version_feature.max_supported_version;
  if (node.raft.voters.kraft_version() == 0) {
    node.raft.quorum.leading()->note_update(std::move(voter));
    return outcome_with(call, response, WaitFor::nothing);
  }
  // Do not wait for a commit: a Java voter sends no Fetch until it has this response, and the commit may need its
  // Fetch.
  if (raft::same_entry(*node.raft.voters.last().find(voter.id), voter)) {
    return outcome_with(call, response, WaitFor::nothing);
  }
  if (auto waits = wait_for_probe(call, voter, response)) return std::move(*waits);
  if (node.voter_probe->state != VoterProbe::State::reached) {
    return refuse_voter_change(call, response, ErrorCode::request_timed_out, "");
  }
  append_voters(call, node.raft.voters.last().with(std::move(voter)), request.voter_id, "updated");
  return outcome_with(call, response, WaitFor::nothing);
}

// The response says that the transfer has begun. Only the election shows its result.
Outcome handle_transfer(HandlerCall& call) {
  HaywardTransferRequest request;
  if (auto refused = decode_request(call, request)) return std::move(*refused);
  NodeState& node = call.node;
  if (!node.active) return refuse_request(call, request, ErrorCode::not_controller);
  raft::Context context = node.raft_context(call.now, call.out);
  const auto response = raft::voter_change_response<HaywardTransferResponse>(
      call.raft(), raft::begin_transfer(context, request.current_leader_epoch, request.voter_id));
  if (response.error_code != ErrorCode::none) return refuse_voter_change(call, response);
  events::note_request(node, call.context, events::Kind::quorum, no_offset, [&] {
    return "a transfer of the leadership to voter " + std::to_string(request.voter_id.value) + " began";
  });
  // This is the last no-op record. With more of them, a voter with a slow disk would never have the whole log.
  call.records.add(records::NoOpRecord{});
  if (node.timers.is_set(Timer::no_op)) node.timers.set(Timer::no_op, context.fetch_timeout());
  return encode_and_append(call, request, response);
}

}  // namespace hayward::core
