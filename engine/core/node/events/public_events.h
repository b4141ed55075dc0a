// What anybody may know of the event log (event_log.h), even if there are access rules.
// Owner: the event log. Runs on shard 0.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hayward::core::events {

// Returns a line of the event log without its caller, or nullopt if its kind is not public.
std::optional<std::string> public_text(std::string_view line);

}  // namespace hayward::core::events
