// The two settings that turn Hayward's early reactions on and off. An operator needs them in the middle of an incident,
// so a cluster-wide broker config of the same name overrides server.properties at once. Hayward refuses an invalid
// value, but Java's controller stores any value. Then the value of the file holds.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/core/start.h"

namespace hayward::core {

class Configs;

inline constexpr std::string_view crash_detection_key = "hayward.broker.crash.detection";
inline constexpr std::string_view fast_failover_key = "hayward.quorum.fast.failover";
inline constexpr std::string_view removed_mode = "disconnected";
inline constexpr const char* removed_mode_text =
    "the mode disconnected of hayward.broker.crash.detection no longer exists, so refused applies instead";

struct Switches {
  CrashDetection crash_detection = CrashDetection::off;
  bool fast_failover = false;
  bool has_removed_mode = false;  // in the cluster-wide config
};

Switches switches_in_force(const NodeConfig& file, const Configs& configs);

std::optional<CrashDetection> parse_crash_detection(std::string_view text);
std::string_view name(CrashDetection mode);

inline bool is_switch(std::string_view name) { return name == crash_detection_key || name == fast_failover_key; }

// `name` is one of the two switches. Returns nullopt for a valid value.
std::optional<std::string> why_switch_is_invalid(std::string_view name, std::string_view value);

}  // namespace hayward::core
