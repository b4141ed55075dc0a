// See unsupported_levels.h.
#include "engine/core/node/events/unsupported_levels.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "engine/core/metadata_version.h"
#include "engine/core/metadata_version_text.h"
#include "engine/core/node/events/event_log.h"

namespace hayward::core::events {
namespace {

// For example "4.3". Empty if Hayward does not know the level.
std::string release_of(std::int16_t level) {
  const auto version = metadata_version_from_level(level);
  return version ? std::string(version->name().substr(0, version->name().find('-'))) : "";
}

std::string other_metadata_version(std::int16_t level, std::int16_t lowest, std::int16_t highest) {
  const std::string cluster = "the cluster has metadata.version " + metadata_version_text(level) + ", but ";
  if (level < lowest) {
    return cluster + "the broker needs at least " + metadata_version_text(lowest) +
           ". Raise the level with `kafka-features.sh upgrade`, or run an older broker";
  }
  std::string text = cluster + "the broker supports at most " + metadata_version_text(highest) +
                     ". Upgrade the broker to Kafka " + release_of(level) + " or later";
  const std::string release = release_of(highest);
  if (release.empty()) return text;
  if (!metadata_format_changes_between(MetadataVersion{highest}, MetadataVersion{level}))
    return text + ", or lower the level with `kafka-features.sh downgrade --release-version " + release + "`";
  return text +
         ". The level cannot be lowered. Only if the cluster is new and has no data, you can instead empty the " +
         "directories of all controllers and brokers, and format them again with `--release-version " + release + "`";
}

std::string other_feature_level(std::string_view feature, std::int16_t level, std::int16_t lowest,
                                std::int16_t highest) {
  const std::string text = "the cluster has level " + std::to_string(level) + " of " + quote(feature) +
                           ", but the broker supports " + std::to_string(lowest) + " to " + std::to_string(highest);
  if (level < lowest) return text + ". Raise the level with `kafka-features.sh upgrade`, or run an older broker";
  if (feature == kraft_version_feature) return text + ". Upgrade the broker, because this level cannot be lowered";
  // The cluster has a level above 0 only of features that Hayward knows, so the name is not the client's text.
  return text + ". Upgrade the broker, or lower the level with `kafka-features.sh downgrade --feature " +
         std::string(feature) + "=" + std::to_string(highest) + "`";
}

}  // namespace

std::string explain_unsupported_levels(const Features& features, std::int16_t kraft_version,
                                       const messages::BrokerRegistrationRequest& request) {
  std::map<std::string_view, std::int16_t> levels(features.all().begin(), features.all().end());
  levels[kraft_version_feature] = kraft_version;
  // An older broker often lacks several levels. Only metadata.version tells which release it needs.
  std::string other;
  for (const auto& range : request.features) {
    const std::int16_t level = levels[range.name], lowest = range.min_supported_version;
    const std::int16_t highest = std::max<std::int16_t>(range.max_supported_version, 0);
    if (level >= lowest && level <= highest) continue;
    if (range.name == metadata_version_feature) return other_metadata_version(level, lowest, highest);
    if (other.empty()) other = other_feature_level(range.name, level, lowest, highest);
  }
  if (!other.empty()) return other;
  // A broker supports only level 0 of a feature that it does not list.
  for (const auto& range : request.features) levels.erase(range.name);
  const auto at = std::ranges::find_if(levels, [](const auto& each) { return each.second != 0; });
  return at == levels.end() ? "it lacks a feature of the cluster" : other_feature_level(at->first, at->second, 0, 0);
}

}  // namespace hayward::core::events
