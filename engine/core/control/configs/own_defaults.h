// The keys of Kafka that have another default in Hayward. broker_config_keys.inc is imported from Kafka, so it has
// Kafka's defaults. The server's settings, DescribeConfigs and docs/reference/settings.md take ours from here.
#pragma once

#include <array>
#include <optional>
#include <string_view>

namespace hayward::core {

struct OwnDefault {
  std::string_view name;
  std::string_view value;  // canonical text
};

// tools/settings_reference.py has the reason for each of them.
inline constexpr auto own_defaults = std::to_array<OwnDefault>({
    {"metadata.log.segment.bytes", "134217728"},
    {"socket.listen.backlog.size", "4096"},
});

// Returns Hayward's default for one of Kafka's keys. nullopt: the key has no default.
constexpr std::optional<std::string_view> default_in_hayward(std::string_view name,
                                                             std::optional<std::string_view> default_in_kafka) {
  for (const OwnDefault& own : own_defaults) {
    if (own.name == name) return own.value;
  }
  return default_in_kafka;
}

}  // namespace hayward::core
