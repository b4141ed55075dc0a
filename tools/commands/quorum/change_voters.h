// Adds a controller to the voters, or removes one. Before it asks the leader, it makes checks that Kafka does not make;
// afterwards it waits until the change is visible. All functions throw Stop.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "engine/core/types.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools {

struct ChangeOptions {
  LeaderSearchOptions search;
  bool dry_run = false;          // run the checks, but change nothing
  bool force = false;            // ask the leader even if a check fails; the leader can still refuse
  std::chrono::seconds wait{0};  // how long a failed check is repeated
};

// Reads a controller's id, directory id and endpoints from its server.properties and meta.properties.
core::Voter read_controller(const std::string& config_path);

// add_voter() and remove_voter() return the state of the quorum after the change (in a dry run: the present state).
QuorumView add_voter(const ChangeOptions& options, const core::Voter& voter);
// `directory` is only needed if two voters have this id.
QuorumView remove_voter(const ChangeOptions& options, NodeId id, std::optional<DirectoryId> directory);

// Says why the leader has refused a request, and what to do.
std::string refusal_text(const Leader& leader, ErrorCode error, std::optional<std::string_view> message,
                         const std::string& advice);

struct Transferred {
  NodeId leader;    // in a dry run: the voter that would lead
  QuorumView view;  // after the transfer; in a dry run: the present state
};

// Asks the leader to hand over to another voter (transfer.cc).
// Without `wanted`, chooses the up-to-date voter with the longest log, and accepts any new leader. If `wanted` leads
// already, nothing changes. If another voter wins the election, that one is asked to hand over, a few times at most.
// With `asks`, the user must agree first.
Transferred transfer_leadership(const ChangeOptions& options, std::optional<NodeId> wanted, bool asks);

}  // namespace hayward::tools
