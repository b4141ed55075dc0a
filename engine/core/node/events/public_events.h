// What anybody may know of the event log (event_log.h), even if there are access rules.
// Runs on shard 0.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/core/effect.h"

namespace hayward::core::events {

// A line of the event log, with the names by which the status page sorts it. Both are constants.
struct Line : LogLine {
  std::string_view subject;  // for example "brokers"
  std::string_view kind;     // for example "fenced"
  // A line has the time of its first record, so that `hayward history --since` finds the change by it.
  std::optional<std::int64_t> wall_ms{};
};

// Returns a line of the event log without its caller, or nullopt if its kind is not public.
std::optional<std::string> public_text(std::string_view line);

}  // namespace hayward::core::events
