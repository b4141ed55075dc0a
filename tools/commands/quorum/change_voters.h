// Adds a controller to the voters, or removes one. Before it asks the leader, it makes checks that Kafka does not make;
// afterwards it waits until the change is visible.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <chrono>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct ChangeOptions {
  LeaderSearchOptions search;
  bool dry_run = false;          // run the checks, but change nothing
  bool force = false;            // ask the leader even if a check fails; the leader can still refuse
  std::chrono::seconds wait{0};  // how long a failed check is repeated
};

// Reads a controller's id, directory id and endpoints from its server.properties and meta.properties. The error says
// what was expected and what was found.
std::expected<core::Voter, std::string> read_controller(const std::string& config_path);

// Why a change was refused, and the exit code.
struct Refusal {
  int exit_code;
  std::string line;
};

// add_voter() and remove_voter() return the state of the quorum after the change (in a dry run: the present state).
std::expected<QuorumView, Refusal> add_voter(const ChangeOptions& options, const core::Voter& voter);
// `directory` is only needed if two voters have this id.
std::expected<QuorumView, Refusal> remove_voter(const ChangeOptions& options, NodeId id,
                                                std::optional<DirectoryId> directory);

struct Transferred {
  NodeId leader;    // in a dry run: the voter that would lead
  QuorumView view;  // after the transfer; in a dry run: the present state
};

// Asks the leader to hand over to another voter (transfer.cc).
// Without `wanted`, chooses the up-to-date voter with the longest log, and accepts any new leader. If `wanted` leads
// already, nothing changes. If another voter wins the election, that one is asked to hand over, a few times at most.
// With `asks`, the user must agree first.
std::expected<Transferred, Refusal> transfer_leadership(const ChangeOptions& options, std::optional<NodeId> wanted,
                                                        bool asks);

}  // namespace hayward::tools
