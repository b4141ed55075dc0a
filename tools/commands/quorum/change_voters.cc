#include "tools/commands/quorum/change_voters.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "engine/base/counted.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "tools/lib/base/wait.h"
#include "tools/server/process/exit_code.h"

namespace hayward::tools {
namespace {

// Long enough for an election: if the leader removes itself, the change is visible only after a new leader is elected.
constexpr auto visible_within = std::chrono::seconds(10);
constexpr auto retry_pause = std::chrono::milliseconds(100);

std::unexpected<Refusal> refuse(std::string line) { return std::unexpected(Refusal{exit_failed, std::move(line)}); }
std::unexpected<Refusal> unavailable(std::string line) {
  return std::unexpected(Refusal{exit_unavailable, std::move(line)});
}

constexpr const char* configured_voters =
    "the voters are configured by controller.quorum.voters (kraft.version 0) and cannot be changed at run time; to "
    "change that, upgrade first: kafka-features upgrade --feature kraft.version=1";

std::string advice_for(ErrorCode error, const ControllerAccess& access) {
  switch (error) {
    case ErrorCode::unsupported_version: return configured_voters;
    case ErrorCode::request_timed_out:
      return "another change is not committed yet, or the leader cannot reach the new controller, or it has not caught "
             "up; try again";
    case ErrorCode::duplicate_voter: return "it is already a voter; to change its directory, remove it first";
    case ErrorCode::voter_not_found:
      return access.advise("quorum replication") + " shows the ids and directories of the voters";
    case ErrorCode::cluster_authorization_failed: return "this needs the right to ALTER the cluster";
    default: return "nothing was changed";
  }
}

std::unexpected<Refusal> refused_by(const Leader& leader, ErrorCode error, std::optional<std::string_view> message,
                                    const ControllerAccess& access) {
  return refuse(fmt::format("{}: the leader refused: {}{}{} ({})", leader.address, name(error), message ? ", " : "",
                            message.value_or(""), advice_for(error, access)));
}

// Opens a new connection for a change. It needs a longer timeout than the search for the leader, because the leader
// answers only when the change is committed.
std::expected<Client, ClientError> connect_for_change(const Leader& leader, const LeaderSearchOptions& options) {
  constexpr int more_than_the_leader_ms = 1000;
  return Client::connect(leader.address, options.timeout_ms + more_than_the_leader_ms, options.security);
}

// Waits until `condition` is true for the state of the quorum, and returns that state. The leader may change meanwhile.
template <class Condition>
std::expected<QuorumView, Refusal> wait_until(const ChangeOptions& options, Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + visible_within;
  while (true) {
    auto leader = find_leader(options.search);
    if (leader && condition(leader->view)) return std::move(leader->view);
    if (std::chrono::steady_clock::now() > deadline) {
      return refuse("the leader accepted the change, but it is not visible in the quorum yet; check " +
                    options.search.advise("quorum status"));
    }
    std::this_thread::sleep_for(retry_pause);
  }
}

// Whether the voters come from controller.quorum.voters (kraft.version 0). In this case, the quorum does not know their
// directory ids, and reports zeros.
bool are_configured(const QuorumView& view) {
  return std::ranges::all_of(view.voters, [](const ReplicaView& v) { return v.directory.is_zero(); });
}

// Why `voter` should not be added now; empty if it can be added.
std::string objection_to_adding(const QuorumView& view, const core::Voter& voter) {
  if (are_configured(view)) return configured_voters;
  const ReplicaView* known = view.find(voter.id);
  if (known == nullptr) {
    return fmt::format(
        "{} does not fetch from the leader; format it with --no-initial-controllers, start it, and wait until it is "
        "listed as an observer",
        voter.id.value);
  }
  if (known->voter) {
    return fmt::format("{0} is already a voter, with directory {1}{2}", voter.id.value, known->directory.to_string(),
                       known->directory == voter.directory ? "" : "; if that disk is lost, remove this voter first");
  }
  const DirectoryId newest = known->directory;
  known = view.find(voter.id, voter.directory);
  if (known == nullptr) {
    return fmt::format(
        "{} fetches with directory {}, expected {}; start it on its new disk, or use the directory.id from its "
        "meta.properties",
        voter.id.value, newest.to_string(), voter.directory.to_string());
  }
  if (known->state == ReplicaState::silent)
    return fmt::format("{} has stopped fetching; check that it runs and can reach the leader", voter.id.value);
  if (known->state == ReplicaState::behind) {
    return fmt::format("{} is {} behind; wait until it has caught up", voter.id.value, counted(known->lag, "record"));
  }
  return {};
}

// Returns when the leader can add `voter`, when waiting cannot help, or when the time is up.
std::expected<Leader, ClientError> wait_for_observer(const ChangeOptions& options, const core::Voter& voter,
                                                     Wait& wait) {
  while (true) {
    auto leader = find_leader(options.search);
    if (leader) {
      const ReplicaView* known = leader->view.find(voter.id);
      if (are_configured(leader->view) || (known != nullptr && known->voter)) return leader;
    }
    const std::string reason = leader ? objection_to_adding(leader->view, voter) : leader.error().line;
    if (reason.empty() || !wait.again(reason)) return leader;
  }
}

messages::AddRaftVoterRequest request_to_add(const core::Voter& voter, const Leader& leader, int timeout_ms,
                                             Arena& arena) {
  messages::AddRaftVoterRequest request;
  request.cluster_id = leader.view.cluster_id;
  request.timeout_ms = timeout_ms;
  request.voter_id = voter.id;
  request.voter_directory_id = voter.directory;
  for (const auto& endpoint : voter.endpoints) {
    auto& listener = request.listeners.push_back(arena);
    listener.name = endpoint.listener;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
  }
  return request;
}

}  // namespace

std::expected<QuorumView, Refusal> add_voter(const ChangeOptions& options, const core::Voter& voter) {
  const auto is_added = [&voter](const QuorumView& view) {
    const ReplicaView* r = view.find(voter.id);
    return r != nullptr && r->voter && r->directory == voter.directory;
  };
  Wait wait(options.wait);
  for (bool is_first = true;; is_first = false) {
    auto leader = wait_for_observer(options, voter, wait);
    if (!leader) return unavailable(leader.error().line);
    if (is_first) announce_cluster(options.search, leader->view.cluster_id, leader->address);
    // With controller.quorum.auto.join.enable, the new controller may have added itself already. This is not an error.
    if (is_added(leader->view) && !options.force) return std::move(leader->view);
    if (const std::string objection = objection_to_adding(leader->view, voter); !objection.empty() && !options.force) {
      return refuse(objection + " (nothing was changed; --force asks the leader anyway)");
    }
    if (options.dry_run) return std::move(leader->view);
    auto client = connect_for_change(*leader, options.search);
    if (!client) return unavailable(client.error().line);
    Arena arena;
    const auto answer = client->call<messages::AddRaftVoterResponse>(
        request_to_add(voter, *leader, options.search.timeout_ms, arena), 0);
    if (!answer) return unavailable(answer.error());
    const ErrorCode error = answer->error_code;
    if (error == ErrorCode::none || (error == ErrorCode::duplicate_voter && !options.force))
      return wait_until(options, is_added);
    auto refusal = refused_by(*leader, error, answer->error_message, options.search);
    const bool may_pass = error == ErrorCode::request_timed_out || error == ErrorCode::not_leader_or_follower;
    if (!may_pass || !wait.again(refusal.error().line)) return refusal;
  }
}

std::expected<QuorumView, Refusal> remove_voter(const ChangeOptions& options, NodeId id,
                                                std::optional<DirectoryId> directory) {
  auto leader = find_leader(options.search);
  if (!leader) return unavailable(leader.error().line);
  announce_cluster(options.search, leader->view.cluster_id, leader->address);
  if (options.search.probe) probe(leader->view, options.search.security, false);
  if (are_configured(leader->view)) return refuse(configured_voters);
  std::vector<const ReplicaView*> matching;
  for (const auto& v : leader->view.voters)
    if (v.id == id && (!directory || v.directory == *directory)) matching.push_back(&v);
  if (matching.empty()) {
    std::string voters;
    for (const auto& v : leader->view.voters)
      voters += fmt::format("{}{} ({})", voters.empty() ? "" : ", ", v.id.value, v.directory.to_string());
    return refuse(fmt::format("expected one of the voters ({1}), found {0}", id.value, voters));
  }
  if (matching.size() > 1)
    return refuse(fmt::format("two voters have the id {}; choose one with --directory-id", id.value));
  const DirectoryId chosen = matching[0]->directory;
  if (const Verdict verdict = may_remove(leader->view, id); !verdict.allowed && !options.force) {
    return refuse(fmt::format("{} should stay a voter: {}; {} (nothing was changed; --force asks the leader anyway)",
                              id.value, verdict.reason, verdict.advice));
  }
  if (options.dry_run) return std::move(leader->view);
  messages::RemoveRaftVoterRequest request;
  request.cluster_id = leader->view.cluster_id;
  request.voter_id = id;
  request.voter_directory_id = chosen;
  auto client = connect_for_change(*leader, options.search);
  if (!client) return unavailable(client.error().line);
  const auto answer = client->call<messages::RemoveRaftVoterResponse>(request, 0);
  if (!answer) return unavailable(answer.error());
  if (answer->error_code != ErrorCode::none)
    return refused_by(*leader, answer->error_code, answer->error_message, options.search);
  return wait_until(options, [&](const QuorumView& view) {
    return std::ranges::none_of(view.voters, [&](const ReplicaView& v) { return v.id == id && v.directory == chosen; });
  });
}

}  // namespace hayward::tools
