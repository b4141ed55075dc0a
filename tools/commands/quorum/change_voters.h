// Adds a controller to the voters, or removes one. Before it asks the leader, it makes checks that Kafka does not make;
// afterwards it waits until the change is visible.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct ChangeOptions {
  LeaderSearchOptions search;
  bool dry_run = false;  // run the checks, but change nothing
  bool force = false;    // ask the leader even if a check fails; the leader can still refuse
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

}  // namespace hayward::tools
