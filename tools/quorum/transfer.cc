// See transfer.h.
#include "tools/quorum/transfer.h"

#include <fmt/format.h>

#include <chrono>
#include <thread>

#include "schemas/messages/hayward_transfer_request.h"
#include "schemas/messages/hayward_transfer_response.h"
#include "tools/server/process/exit_code.h"

namespace hayward::tools {
namespace {

std::unexpected<Refusal> not_transferred(std::string line, int exit_code = exit_failed) {
  return std::unexpected(Refusal{exit_code, std::move(line)});
}

// Why this follower should not lead; empty if it can.
std::string objection_to_leading(const ReplicaView& voter) {
  if (voter.state == ReplicaState::behind) return fmt::format("it is {} records behind", voter.lag);
  if (voter.state == ReplicaState::silent) return "it does not fetch";
  return voter.answers.value_or(true) ? "" : "it does not answer at " + voter.address;
}

std::expected<NodeId, Refusal> best_successor(const QuorumView& view) {
  const ReplicaView* best = nullptr;
  for (const ReplicaView& voter : view.voters) {
    if (voter.id == view.leader || !objection_to_leading(voter).empty()) continue;
    if (best == nullptr || voter.lag < best->lag) best = &voter;
  }
  if (best != nullptr) return best->id;
  return not_transferred("expected another voter that is up to date, found none; check `hayward quorum status`");
}

std::expected<NodeId, Refusal> check_successor(const QuorumView& view, NodeId id, bool force) {
  const ReplicaView* voter = view.find(id);
  if (voter == nullptr || !voter->voter) {
    return not_transferred(fmt::format("expected a voter, found {} (`hayward quorum status` lists them)", id.value));
  }
  const std::string objection = objection_to_leading(*voter);
  if (objection.empty() || force) return id;
  return not_transferred(
      fmt::format("{} cannot lead: {}; bring it up to date first (nothing was changed)", id.value, objection));
}

std::expected<void, Refusal> ask_to_hand_over(const Leader& leader, NodeId to, const LeaderSearchOptions& options) {
  auto client = Client::connect(leader.address, options.timeout_ms, options.security);
  if (!client) return not_transferred(client.error(), exit_unavailable);
  messages::HaywardTransferRequest request;
  request.current_leader_epoch = leader.view.epoch;
  request.voter_id = to;
  const auto answer = client->call<messages::HaywardTransferResponse>(request, 0);
  if (!answer) {
    return not_transferred(
        fmt::format("{}: the leader did not answer the request to hand over. Java's controllers and older releases of "
                    "Hayward do not know it; restart such a leader with SIGTERM instead",
                    leader.address));
  }
  if (answer->error_code == ErrorCode::none) return {};
  const bool denied = answer->error_code == ErrorCode::cluster_authorization_failed;
  return not_transferred(fmt::format("{}: the leader refused: {}{}{} ({})", leader.address, name(answer->error_code),
                                     answer->error_message ? ", " : "", answer->error_message.value_or(""),
                                     denied ? "this needs the right to ALTER the cluster" : "try again"));
}

// Waits until a leader of a later epoch has committed a record.
std::expected<QuorumView, Refusal> wait_for_successor(const QuorumView& before, LeaderSearchOptions options) {
  for (const ReplicaView& voter : before.voters) {
    if (!voter.address.empty()) options.servers += "," + voter.address;
  }
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(options.timeout_ms);
  do {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    auto leader = find_leader(options);
    if (!leader) return not_transferred(leader.error(), exit_unavailable);
    if (leader->view.epoch > before.epoch && leader->view.high_watermark >= 0) return std::move(leader->view);
  } while (std::chrono::steady_clock::now() < deadline);
  return not_transferred(fmt::format("expected a new leader within {} ms, found none; the log of {} says why",
                                     options.timeout_ms, before.leader.value));
}

}  // namespace

std::expected<Transferred, Refusal> transfer_leadership(const ChangeOptions& options, std::optional<NodeId> wanted) {
  auto leader = find_leader(options.search);
  if (!leader) return not_transferred(leader.error(), exit_unavailable);
  QuorumView& before = leader->view;
  if (wanted == before.leader) return Transferred{before.leader, before};
  if (options.search.probe) probe(before, options.search.security, false);
  const auto to = wanted ? check_successor(before, *wanted, options.force) : best_successor(before);
  if (!to) return std::unexpected(to.error());
  if (options.dry_run) return Transferred{*to, before};
  if (const auto asked = ask_to_hand_over(*leader, *to, options.search); !asked) return std::unexpected(asked.error());
  const auto after = wait_for_successor(before, options.search);
  if (!after) return std::unexpected(after.error());
  if (wanted ? after->leader == *wanted : after->leader != before.leader) return Transferred{after->leader, *after};
  return not_transferred(fmt::format("expected {} as the new leader, but {} has won the election; try again", to->value,
                                     after->leader.value));
}

}  // namespace hayward::tools
