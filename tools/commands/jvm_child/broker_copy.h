// The second copy of the metadata log on a combined node, which its broker fetches.
//
// Under Java, that broker starts from the voter's newest snapshot, and takes its dynamic configs from there before it
// opens a listener. A copy that is missing, damaged or left from an earlier switch must not change that. So each start
// replaces the copy by that snapshot. Only a copy with records that the voter lacks stays: it may be the last one.
// Owner: tools/commands/jvm_child. Runs on the main thread.
#pragma once

#include <filesystem>

#include "engine/core/start.h"

namespace hayward::tools {

// `voter` is the intact log in `directory`, which the caller has locked. Throws; see tools/lib/base/stop.h.
void prepare_broker_copy(const std::filesystem::path& directory, const core::LogState& voter);

}  // namespace hayward::tools
