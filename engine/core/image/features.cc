// Lookups in the finalized features, and changes to them. See features.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/features.h"

#include <utility>

#include "engine/core/image/exchange.h"

namespace hayward::core {

std::optional<Mismatch> unsupported_level(std::string_view feature, std::int16_t level, bool unstable_enabled) {
  const FeatureInfo supported = supported_feature(feature, unstable_enabled);
  if (level >= supported.min && level <= supported.max) return std::nullopt;
  std::string expected = "a level of " + std::string(feature) + " from " + std::to_string(supported.min) + " to " +
                         std::to_string(supported.max);
  if (feature == metadata_version_feature) {
    expected += " (" + std::string(latest_metadata_version(unstable_enabled).name()) + ")";
  }
  const char* cure = level > supported.max ? ", which belongs to a later release of Kafka; upgrade Hayward" : "";
  return Mismatch{std::move(expected), std::to_string(level) + cure};
}

std::int16_t Features::level(std::string_view name) const {
  const auto at = levels_.find(name);
  return at == levels_.end() ? std::int16_t{0} : at->second;
}

void Features::exchange(const std::string& name, std::optional<std::int16_t>& level, Offset& changed_at) {
  exchange_entry(levels_, name, level);
  std::swap(changed_at_, changed_at);
  const auto version = levels_.find(metadata_version_feature);
  metadata_version_ = version == levels_.end() ? std::nullopt : std::optional(MetadataVersion{version->second});
  elr_enabled_ = this->level(elr_feature) >= 1;
}

}  // namespace hayward::core
