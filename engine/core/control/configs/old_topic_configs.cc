// See old_topic_configs.h.
#include "engine/core/control/configs/old_topic_configs.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "engine/core/image/image.h"
#include "engine/core/kafka_3.h"

namespace hayward::core {
namespace {

constexpr std::string_view message_format_key = "message.format.version";
constexpr auto old_topic_keys = std::to_array<ConfigKey>({
    {"message.downconversion.enable", ConfigType::boolean, "true"},
    {message_format_key, ConfigType::string, "3.0-IV1"},
    {"message.timestamp.difference.max.ms", ConfigType::long_integer, "9223372036854775807", at_least(0)},
});
constexpr ConfigKey old_segment_bytes{"segment.bytes", ConfigType::integer, none, at_least(14)};

// A broker cannot load the configs of a topic with another value. It takes "2.8", "2.8-IV1", and also "2.8.2".
bool is_message_format(std::string_view value) {
  // Each release has the number of its internal versions, which begin with IV0.
  constexpr std::pair<std::string_view, int> releases[] = {
      {"0.8.0", 0},  {"0.8.1", 0},  {"0.8.2", 0}, {"0.9.0", 0}, {"0.10.0", 2}, {"0.10.1", 3},
      {"0.10.2", 1}, {"0.11.0", 3}, {"1.0", 1},   {"1.1", 1},   {"2.0", 2},    {"2.1", 3},
      {"2.2", 2},    {"2.3", 2},    {"2.4", 2},   {"2.5", 1},   {"2.6", 1},    {"2.7", 3},
      {"2.8", 2},    {"3.0", 2},    {"3.1", 1},   {"3.2", 1},   {"3.3", 4},    {"3.4", 1},
      {"3.5", 3},    {"3.6", 3},    {"3.7", 5},   {"3.8", 1},   {"3.9", 1}};
  for (const auto& [release, count] : releases) {
    if (!value.starts_with(release)) continue;
    const std::string_view rest = value.substr(release.size());
    if (rest.size() == 4 && rest.starts_with("-IV")) return rest.back() >= '0' && rest.back() < '0' + count;
    return rest.empty() || (rest.front() == '.' && rest.back() != '.');
  }
  return false;
}

bool has_only_brokers_of_kafka_3(const Image& image) {
  const auto& brokers = image.cluster().brokers();
  return !brokers.empty() && std::ranges::all_of(brokers, [](const auto& each) {
    return is_level_of_kafka_3(highest_level_of(each.second));
  });
}

// Returns nullptr if the rules of Kafka 4 apply to this key.
const ConfigKey* find_allowed_old_key(const Image& image, std::string_view name) {
  if (!is_level_of_kafka_3(image.features().level(metadata_version_feature))) return nullptr;
  // A broker of Kafka 4 ignores the old keys, but cannot load a topic with small segments.
  if (name == old_segment_bytes.name && has_only_brokers_of_kafka_3(image)) return &old_segment_bytes;
  return find_key(old_topic_keys, name);
}

}  // namespace

std::span<const ConfigKey> old_topic_config_keys() { return old_topic_keys; }

std::expected<ConfigMap, std::string> without_old_configs(const Image& image, const ConfigMap& proposed,
                                                          const ConfigMap& existing) {
  ConfigMap others;
  for (const auto& [name, value] : proposed) {
    const auto stored = existing.find(name);
    if (find_key(old_topic_keys, name) != nullptr && stored != existing.end() && stored->second == value) continue;
    const ConfigKey* key = find_allowed_old_key(image, name);
    if (key == nullptr) {
      others.emplace(name, value);
      continue;
    }
    const auto canonical = canonical_value(*key, value);
    if (!canonical) return std::unexpected(canonical.error());
    if (name == message_format_key && !is_message_format(*canonical))
      return std::unexpected("Invalid value " + *canonical + " for configuration message.format.version: Version " +
                             *canonical + " is not a valid version");
  }
  return others;
}

}  // namespace hayward::core
