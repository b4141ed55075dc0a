// Asks the leader to hand over to another voter, and waits for the result of the election.
#pragma once

#include <expected>
#include <optional>

#include "tools/commands/quorum/change_voters.h"

namespace hayward::tools {

struct Transferred {
  NodeId leader;    // in a dry run: the voter that would lead
  QuorumView view;  // after the transfer; in a dry run: the present state
};

// Without `wanted`, chooses the up-to-date voter with the longest log, and accepts any new leader. If `wanted` leads
// already, nothing changes. If another voter wins the election, that one is asked to hand over, a few times at most.
// With `asks`, the user must agree first.
std::expected<Transferred, Refusal> transfer_leadership(const ChangeOptions& options, std::optional<NodeId> wanted,
                                                        bool asks);

}  // namespace hayward::tools
