// The file quorum-state: the current epoch, its leader and this node's vote, as one JSON object. With kraft.version 0
// the file has data_version 0 and lists the voters' ids; otherwise it has data_version 1 and the directory id of the
// node that got the vote.
// Owner: the log. Runs on shard 0 and in the tools.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/core/types.h"
#include "log/io/error.h"

namespace hayward::log {

// Error messages contain `path`. An unknown data_version gives an error of kind `version`.
Result<core::QuorumState> parse_quorum_state(std::string_view json, const std::string& path);
std::string render_quorum_state(const core::QuorumState& state);
// Returns the content of quorum-state-copy: the same fields and a checksum, which parse_quorum_state() checks.
std::string render_quorum_state_copy(const core::QuorumState& state);

// Combines quorum-state and its copy. Strimzi deletes quorum-state before each start. Without the copy, the node would
// forget its vote, and could vote again in the same epoch. The copy also replaces a damaged vote in quorum-state, which
// has no checksum.
std::optional<core::QuorumState> combine(std::optional<core::QuorumState> state,
                                         const std::optional<core::QuorumState>& copy);

}  // namespace hayward::log
