// See switches.h.
#include "engine/core/control/configs/switches.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "engine/base/text.h"
#include "engine/core/control/configs/config_definition.h"
#include "engine/core/image/configs.h"

namespace hayward::core {
namespace {

// In the order of CrashDetection.
constexpr std::array<std::string_view, 4> detection_names = {"off", "refused", "silent", "observe"};

std::optional<bool> parse_boolean(std::string_view text) {
  constexpr ConfigKey key{.name = fast_failover_key, .type = ConfigType::boolean, .default_value = {}};
  const auto value = canonical_value(key, text);
  return value ? std::optional(*value == "true") : std::nullopt;
}

}  // namespace

std::optional<CrashDetection> parse_crash_detection(std::string_view text) {
  if (trim(text) == removed_mode) return CrashDetection::refused;
  const auto* found = std::ranges::find(detection_names, trim(text));
  if (found == detection_names.end()) return std::nullopt;
  return static_cast<CrashDetection>(found - detection_names.begin());
}

std::string_view name(CrashDetection mode) { return detection_names.at(static_cast<std::size_t>(mode)); }

Switches switches_in_force(const NodeConfig& file, const Configs& configs) {
  Switches switches{file.crash_detection, file.fast_failover};
  const ConfigMap& cluster = configs.of(ConfigResourceType::broker, "");
  if (const auto stored = cluster.find(crash_detection_key); stored != cluster.end()) {
    switches.crash_detection = parse_crash_detection(stored->second).value_or(file.crash_detection);
    switches.has_removed_mode = trim(stored->second) == removed_mode;
  }
  if (const auto stored = cluster.find(fast_failover_key); stored != cluster.end())
    switches.fast_failover = parse_boolean(stored->second).value_or(file.fast_failover);
  return switches;
}

std::optional<std::string> why_switch_is_invalid(std::string_view name, std::string_view value) {
  const bool is_mode = name == crash_detection_key;
  if (is_mode ? parse_crash_detection(value).has_value() : parse_boolean(value).has_value()) return std::nullopt;
  return is_mode ? "String must be one of: off, refused, silent, observe" : "Expected value to be either true or false";
}

}  // namespace hayward::core
