// Asks the leader to hand over to another voter, and waits for the result of the election.
#include <fmt/format.h>

#include <chrono>
#include <thread>

#include "engine/base/counted.h"
#include "schemas/messages/hayward_transfer_request.h"
#include "schemas/messages/hayward_transfer_response.h"
#include "tools/commands/quorum/change_voters.h"
#include "tools/lib/base/confirm.h"
#include "tools/server/process/exit_code.h"

namespace hayward::tools {
namespace {

// Each election interrupts the changes of the metadata for a moment, so their number is limited.
constexpr int max_elections = 5;

std::unexpected<Refusal> not_transferred(std::string line, int exit_code = exit_failed) {
  return std::unexpected(Refusal{exit_code, std::move(line)});
}

// Why this follower should not lead; empty if it can.
std::string objection_to_leading(const ReplicaView& voter) {
  if (voter.state == ReplicaState::behind) return fmt::format("it is {} behind", counted(voter.lag, "record"));
  if (voter.state == ReplicaState::silent) return "it does not fetch";
  return voter.answers.value_or(true) ? "" : "it does not answer at " + voter.address;
}

std::expected<NodeId, Refusal> best_successor(const QuorumView& view, const ControllerAccess& access) {
  const ReplicaView* best = nullptr;
  for (const ReplicaView& voter : view.voters) {
    if (voter.id == view.leader || !objection_to_leading(voter).empty()) continue;
    if (best == nullptr || voter.lag < best->lag) best = &voter;
  }
  if (best != nullptr) return best->id;
  return not_transferred("expected another voter that is up to date, found none; check " +
                         access.advise("quorum status"));
}

std::expected<NodeId, Refusal> check_successor(const QuorumView& view, NodeId id, const ChangeOptions& options) {
  const ReplicaView* voter = view.find(id);
  if (voter == nullptr || !voter->voter) {
    return not_transferred(
        fmt::format("expected a voter, found {} ({} lists them)", id.value, options.search.advise("quorum status")));
  }
  const std::string objection = objection_to_leading(*voter);
  if (objection.empty() || options.force) return id;
  return not_transferred(
      fmt::format("{} cannot lead: {}; bring it up to date first (nothing was changed)", id.value, objection));
}

std::optional<Refusal> refusal_of_java(Leader& leader) {
  const auto peer = leader.client.peer();
  if (!peer || peer->implementation() != Implementation::java) return std::nullopt;
  return Refusal{
      exit_failed,
      leader.address +
          ": the leader is Java's controller, which cannot be asked to hand over; restart it with SIGTERM instead"};
}

struct NoHandOver {
  Refusal refusal;
  bool may_pass = false;  // the same request can succeed a moment later
};

std::expected<void, NoHandOver> ask_to_hand_over(const Leader& leader, NodeId to, const LeaderSearchOptions& options) {
  auto client = Client::connect(leader.address, options.timeout_ms, options.security);
  if (!client) return std::unexpected(NoHandOver{{exit_unavailable, client.error().line}});
  messages::HaywardTransferRequest request;
  request.current_leader_epoch = leader.view.epoch;
  request.voter_id = to;
  const auto answer = client->call<messages::HaywardTransferResponse>(request, 0);
  if (!answer)
    return std::unexpected(NoHandOver{{exit_unavailable, "the result of the transfer is unknown: " + answer.error()}});
  if (answer->error_code == ErrorCode::none) return {};
  const bool denied = answer->error_code == ErrorCode::cluster_authorization_failed;
  std::string line = fmt::format("{}: the leader refused: {}{}{} ({})", leader.address, name(answer->error_code),
                                 answer->error_message ? ", " : "", answer->error_message.value_or(""),
                                 denied ? "this needs the right to ALTER the cluster" : "try again");
  return std::unexpected(NoHandOver{{exit_failed, std::move(line)}, !denied});
}

// Waits until a leader of a later epoch has committed a record.
std::expected<QuorumView, Refusal> wait_for_successor(const QuorumView& before, const LeaderSearchOptions& options) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(options.timeout_ms);
  do {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    auto leader = find_leader(options);
    if (!leader) return not_transferred(leader.error().line, exit_unavailable);
    if (leader->view.epoch > before.epoch && leader->view.high_watermark >= 0) return std::move(leader->view);
  } while (std::chrono::steady_clock::now() < deadline);
  return not_transferred(fmt::format("expected a new leader within {} ms, found none; the log of {} says why",
                                     options.timeout_ms, before.leader.value));
}

// A new leader refuses to hand over until the voter has fetched its whole log, so a refusal is not final here.
std::expected<QuorumView, Refusal> hand_over_again(NodeId to, const LeaderSearchOptions& options) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(options.timeout_ms);
  while (true) {
    auto leader = find_leader(options);
    if (!leader) return not_transferred(leader.error().line, exit_unavailable);
    if (leader->view.leader == to) return std::move(leader->view);
    if (const auto refusal = refusal_of_java(*leader)) return std::unexpected(*refusal);
    const auto asked = ask_to_hand_over(*leader, to, options);
    if (asked) return wait_for_successor(leader->view, options);
    if (!asked.error().may_pass || std::chrono::steady_clock::now() >= deadline)
      return std::unexpected(asked.error().refusal);
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

// `winner` has won the first election.
std::expected<Transferred, Refusal> repeat_until_leading(NodeId wanted, QuorumView winner,
                                                         const LeaderSearchOptions& options) {
  for (int elections = 1; winner.leader != wanted; ++elections) {
    const std::string lost =
        fmt::format("expected {} as the new leader, but {} has won the election", wanted.value, winner.leader.value);
    if (elections == max_elections) {
      return not_transferred(
          fmt::format("{}, the last of {}; the log of {} says why it does not win", lost, max_elections, wanted.value));
    }
    auto next = hand_over_again(wanted, options);
    if (!next) return not_transferred(lost + "; then " + next.error().line, next.error().exit_code);
    winner = std::move(*next);
  }
  return Transferred{wanted, std::move(winner)};
}

}  // namespace

std::expected<Transferred, Refusal> transfer_leadership(const ChangeOptions& options, std::optional<NodeId> wanted,
                                                        bool asks) {
  auto leader = find_leader(options.search);
  if (!leader) return not_transferred(leader.error().line, exit_unavailable);
  announce_cluster(options.search, leader->view.cluster_id, leader->address);
  QuorumView& before = leader->view;
  if (wanted == before.leader) return Transferred{before.leader, before};
  if (options.search.probe) probe(before, options.search.security, false);
  const auto to = wanted ? check_successor(before, *wanted, options) : best_successor(before, options.search);
  if (!to) return std::unexpected(to.error());
  if (const auto refusal = refusal_of_java(*leader)) return std::unexpected(*refusal);
  if (options.dry_run) return Transferred{*to, before};
  if (asks && !recovery::user_agrees(fmt::format("let {} lead instead of {}", to->value, before.leader.value)))
    return not_transferred("the transfer was not confirmed, and nothing was changed", exit_usage);
  if (const auto asked = ask_to_hand_over(*leader, *to, options.search); !asked)
    return std::unexpected(asked.error().refusal);

  LeaderSearchOptions search = options.search;
  for (const ReplicaView& voter : before.voters) {
    if (!voter.address.empty()) search.servers += "," + voter.address;
  }
  auto winner = wait_for_successor(before, search);
  if (!winner) return std::unexpected(winner.error());
  if (!wanted && winner->leader != before.leader) return Transferred{winner->leader, *winner};
  return repeat_until_leading(*to, std::move(*winner), search);
}

}  // namespace hayward::tools
