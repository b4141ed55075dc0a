// Reads the recovered snapshot and log, so that the node can load them.
// Owner: the log. Runs on shard 0, at start-up only.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "engine/core/start.h"
#include "log/io/error.h"
#include "log/store/context.h"
#include "log/store/segments.h"

namespace hayward::log {

// See Log::replay.
Task<Result<void>> replay(Context& context, const Segments& segments, const core::LogState& state,
                          std::function<std::expected<void, std::string>(Bytes)> load_snapshot,
                          std::function<std::expected<void, std::string>(Bytes)> load_log);

}  // namespace hayward::log
