// The level of the operator's log, which clients can change as a BROKER_LOGGER config.
// Owner: the node. Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace hayward::core {

enum class LogLevel : std::uint8_t { trace, debug, info, warn, error, fatal };

inline constexpr std::string_view root_logger = "root";
inline constexpr std::array<std::string_view, 6> log_level_names = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};

constexpr std::string_view name(LogLevel level) { return log_level_names[static_cast<std::size_t>(level)]; }

// Returns nullopt for an unknown name.
constexpr std::optional<LogLevel> parse_log_level(std::string_view name) {
  const auto at = std::ranges::find(log_level_names, name);
  if (at == log_level_names.end()) return std::nullopt;
  return static_cast<LogLevel>(at - log_level_names.begin());
}

}  // namespace hayward::core
