// Times and durations, as the commands print them.
#pragma once

#include <cstdint>
#include <string>

namespace hayward::tools {

// A duration such as "0.3 s", "4 min 10 s" or "2 d 3 h".
std::string duration_text(std::int64_t ms);

namespace recovery {

std::string utc_text(std::int64_t time_ms);

}  // namespace recovery
}  // namespace hayward::tools
