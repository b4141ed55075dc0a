// Asks the leader to hand over to another voter, and waits for the result of the election.
#include <fmt/format.h>

#include <chrono>

#include "engine/base/counted.h"
#include "schemas/messages/hayward_transfer_request.h"
#include "schemas/messages/hayward_transfer_response.h"
#include "tools/commands/quorum/change_voters.h"
#include "tools/lib/base/confirm.h"
#include "tools/lib/base/wait.h"
#include "tools/lib/client/quorum.h"

namespace hayward::tools {
namespace {

// Each election interrupts the changes of the metadata for a moment, so their number is limited.
constexpr int max_elections = 5;

// Why this follower should not lead; empty if it can.
std::string objection_to_leading(const ReplicaView& voter) {
  if (voter.state == ReplicaState::behind) return fmt::format("it is {} behind", counted(voter.lag, "record"));
  if (voter.state == ReplicaState::silent) return "it does not fetch";
  return voter.answers.value_or(true) ? "" : "it does not answer at " + voter.address;
}

NodeId best_successor(const QuorumView& view, const ControllerAccess& access) {
  const ReplicaView* best = nullptr;
  for (const ReplicaView& voter : view.voters) {
    if (voter.id == view.leader || !objection_to_leading(voter).empty()) continue;
    if (best == nullptr || voter.lag < best->lag) best = &voter;
  }
  if (best != nullptr) return best->id;
  throw Stop(exit_failed,
             "expected another voter that is up to date, found none; check " + access.advise("quorum status"));
}

NodeId check_successor(const QuorumView& view, NodeId id, const ChangeOptions& options) {
  const ReplicaView* voter = view.find(id);
  if (voter == nullptr || !voter->voter)
    throw Stop(exit_failed, "expected a voter, found {} ({} lists them)", id.value,
               options.search.advise("quorum status"));
  const std::string objection = objection_to_leading(*voter);
  if (objection.empty() || options.force) return id;
  throw Stop(exit_failed, "{} cannot lead: {}; bring it up to date first (nothing was changed)", id.value, objection);
}

void refuse_java(Leader& leader) {
  if (const auto peer = leader.client.peer(); peer && peer->implementation() == Implementation::java) {
    throw Stop(
        exit_failed,
        "{}: the leader is Java's controller, which cannot be asked to hand over; restart it with SIGTERM instead",
        leader.address);
  }
}

// Asks the leader to hand over, and waits until a leader of a later epoch has committed a record. A new leader refuses
// until the voter has fetched its whole log, so a refusal is final only after `patience`.
QuorumView hand_over(Quorum& quorum, NodeId to, std::chrono::milliseconds patience) {
  const std::chrono::milliseconds timeout(quorum.known().timeout_ms);
  for (Wait wait(patience, std::chrono::milliseconds(200));; quorum.forget_leader()) {
    QuorumView before = quorum.leader().view;
    if (before.leader == to) return before;
    refuse_java(quorum.leader());
    messages::HaywardTransferRequest request;
    request.current_leader_epoch = before.epoch;
    request.voter_id = to;
    const auto answer = quorum.connection().call<messages::HaywardTransferResponse>(request, 0);
    if (!answer) throw Stop(exit_unavailable, "the result of the transfer is unknown: {}", answer.error());
    if (answer->error_code == ErrorCode::none) {
      return quorum.wait_until(
          [&](const QuorumView& view) { return view.epoch > before.epoch && view.high_watermark >= 0; }, timeout,
          fmt::format("expected a new leader within {} ms, found none; the log of {} says why", timeout.count(),
                      before.leader.value));
    }
    if (answer->error_code == ErrorCode::cluster_authorization_failed || !wait.again())
      throw Stop(exit_failed, refusal_text(quorum.leader(), answer->error_code, answer->error_message, "try again"));
  }
}

// `winner` has won the first election.
Transferred repeat_until_leading(Quorum& quorum, NodeId wanted, QuorumView winner) {
  for (int elections = 1; winner.leader != wanted; ++elections) {
    const std::string lost =
        fmt::format("expected {} as the new leader, but {} has won the election", wanted.value, winner.leader.value);
    if (elections == max_elections)
      throw Stop(exit_failed, "{}, the last of {}; the log of {} says why it does not win", lost, max_elections,
                 wanted.value);
    auto next =
        try_step([&] { return hand_over(quorum, wanted, std::chrono::milliseconds(quorum.known().timeout_ms)); });
    if (!next) throw Stop(next.error().exit_code, "{}; then {}", lost, next.error().what());
    winner = std::move(*next);
  }
  return {wanted, std::move(winner)};
}

}  // namespace

Transferred transfer_leadership(const ChangeOptions& options, std::optional<NodeId> wanted, bool asks) {
  Quorum quorum(options.search);
  QuorumView before = quorum.leader().view;
  announce_cluster(options.search, before.cluster_id, quorum.leader().address);
  if (wanted == before.leader) return {before.leader, before};
  if (options.search.probe) probe(before, options.search.security, false);
  const NodeId to = wanted ? check_successor(before, *wanted, options) : best_successor(before, options.search);
  refuse_java(quorum.leader());
  if (options.dry_run) return {to, before};
  if (asks && !recovery::user_agrees(fmt::format("let {} lead instead of {}", to.value, before.leader.value)))
    throw Stop(exit_usage, "the transfer was not confirmed, and nothing was changed");
  const QuorumView winner = hand_over(quorum, to, {});
  if (!wanted && winner.leader != before.leader) return {winner.leader, winner};
  return repeat_until_leading(quorum, to, winner);
}

}  // namespace hayward::tools
