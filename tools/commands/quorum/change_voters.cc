#include "tools/commands/quorum/change_voters.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "engine/base/counted.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "tools/lib/base/wait.h"
#include "tools/lib/client/quorum.h"

namespace hayward::tools {
namespace {

// A busy leader may not have told its id in time. It accepts a request without one, but not one with an empty id.
std::optional<std::string_view> cluster_id_of(const Leader& leader) {
  return leader.told_cluster_id ? std::optional<std::string_view>(leader.view.cluster_id) : std::nullopt;
}

// Long enough for an election: if the leader removes itself, the change is visible only after a new leader is elected.
constexpr auto visible_within = std::chrono::seconds(10);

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
    case ErrorCode::not_leader_or_follower:
      return "the next leader may still commit the change; check " + access.advise("quorum status");
    default: return "nothing was changed";
  }
}

// A leader that loses its role may have written the change already, so the result is then unknown.
Stop refused_change(const Leader& leader, const auto& answer, const ControllerAccess& access) {
  return {answer.error_code == ErrorCode::not_leader_or_follower ? exit_unavailable : exit_failed,
          refusal_text(leader, answer.error_code, answer.error_message, advice_for(answer.error_code, access))};
}

std::string not_visible(const ControllerAccess& access) {
  return "the leader accepted the change, but it is not visible in the quorum yet; check " +
         access.advise("quorum status");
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
const Leader& wait_for_observer(Quorum& quorum, const core::Voter& voter, Wait& wait) {
  for (;; quorum.forget_leader()) {
    const auto view = try_step([&] { return quorum.leader().view; });
    const ReplicaView* known = view ? view->find(voter.id) : nullptr;
    if (view && (are_configured(*view) || (known != nullptr && known->voter))) return quorum.leader();
    const std::string reason = view ? objection_to_adding(*view, voter) : view.error().what();
    if (!reason.empty() && wait.again(reason)) continue;
    if (!view) throw Stop(view.error());
    return quorum.leader();
  }
}

messages::AddRaftVoterRequest request_to_add(const core::Voter& voter, const Leader& leader, int timeout_ms,
                                             Arena& arena) {
  messages::AddRaftVoterRequest request;
  request.cluster_id = cluster_id_of(leader);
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

std::string refusal_text(const Leader& leader, ErrorCode error, std::optional<std::string_view> message,
                         const std::string& advice) {
  const bool is_denied = error == ErrorCode::cluster_authorization_failed;
  return fmt::format("{}: the leader refused: {}{}{} ({})", leader.address, name(error),
                     message.value_or("").empty() ? "" : ", ", message.value_or(""),
                     is_denied ? "this needs the right to ALTER the cluster" : advice);
}

QuorumView add_voter(const ChangeOptions& options, const core::Voter& voter) {
  const auto is_added = [&voter](const QuorumView& view) {
    const ReplicaView* r = view.find(voter.id);
    return r != nullptr && r->voter && r->directory == voter.directory;
  };
  Quorum quorum(options.search);
  Wait wait(options.wait);
  for (bool is_first = true;; is_first = false, quorum.forget_leader()) {
    const Leader& leader = wait_for_observer(quorum, voter, wait);
    if (is_first) announce_cluster(options.search, leader.view.cluster_id, leader.address);
    // With controller.quorum.auto.join.enable, the new controller may have added itself already. This is not an error.
    if (is_added(leader.view) && !options.force) return leader.view;
    if (const std::string objection = objection_to_adding(leader.view, voter); !objection.empty() && !options.force)
      throw Stop(exit_failed, objection + " (nothing was changed; --force asks the leader anyway)");
    if (options.dry_run) return leader.view;
    Arena arena;
    const auto answer =
        quorum.ask<messages::AddRaftVoterResponse>(request_to_add(voter, leader, options.search.timeout_ms, arena), 0);
    const ErrorCode error = answer.error_code;
    if (error == ErrorCode::none || (error == ErrorCode::duplicate_voter && !options.force))
      return quorum.wait_until(is_added, visible_within, not_visible(options.search));
    const Stop refusal = refused_change(leader, answer, options.search);
    const bool may_pass = error == ErrorCode::request_timed_out || error == ErrorCode::not_leader_or_follower;
    if (!may_pass || !wait.again(refusal.what())) throw Stop(refusal);
  }
}

QuorumView remove_voter(const ChangeOptions& options, NodeId id, std::optional<DirectoryId> directory) {
  Quorum quorum(options.search);
  Leader& leader = quorum.leader();
  announce_cluster(options.search, leader.view.cluster_id, leader.address);
  if (options.search.probe) probe(leader.view, options.search.security, false);
  if (are_configured(leader.view)) throw Stop(exit_failed, configured_voters);
  std::vector<DirectoryId> matching;
  std::vector<std::string> voters;
  for (const auto& v : leader.view.voters) {
    if (v.id == id && (!directory || v.directory == *directory)) matching.push_back(v.directory);
    voters.push_back(fmt::format("{} ({})", v.id.value, v.directory.to_string()));
  }
  if (matching.empty())
    throw Stop(exit_failed, "expected one of the voters ({}), found {}", fmt::join(voters, ", "), id.value);
  if (matching.size() > 1)
    throw Stop(exit_failed, "two voters have the id {}; choose one with --directory-id", id.value);
  if (const Verdict verdict = may_remove(leader.view, id); !verdict.allowed && !options.force) {
    throw Stop(exit_failed, "{} should stay a voter: {}; {} (nothing was changed; --force asks the leader anyway)",
               id.value, verdict.reason, verdict.advice);
  }
  if (options.dry_run) return leader.view;
  messages::RemoveRaftVoterRequest request;
  request.cluster_id = cluster_id_of(leader);
  request.voter_id = id;
  request.voter_directory_id = matching[0];
  const auto answer = quorum.ask<messages::RemoveRaftVoterResponse>(request, 0);
  if (answer.error_code != ErrorCode::none) throw refused_change(leader, answer, options.search);
  const auto is_removed = [&](const QuorumView& view) {
    return std::ranges::none_of(view.voters,
                                [&](const ReplicaView& v) { return v.id == id && v.directory == matching[0]; });
  };
  return quorum.wait_until(is_removed, visible_within, not_visible(options.search));
}

}  // namespace hayward::tools
