// Reads a time as people type it, or paste it from a log: "2h", "3 days ago", "yesterday 14:00", "2026-03-01 14:30",
// "2026-03-01T13:30:00Z" and others. A time without a zone is local, by the variable TZ. What could be read in two ways
// is refused: 03/01/2026, 3M, or a time in the hour that the clock repeats in autumn.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hayward::tools::history {

// Times are in ms since 1970-01-01 UTC.
std::optional<std::int64_t> parse_time(std::string_view text, std::int64_t now_ms);
// The zone that TZ names, if this system lacks its rules. The C library would silently use UTC instead, so parse_time
// then refuses all local times.
std::optional<std::string> unknown_zone();
// A time with seconds was probably copied. Returns true if it has no zone, and would be another time in UTC.
bool may_lack_its_zone(std::string_view text, std::int64_t now_ms);

}  // namespace hayward::tools::history
