// Hayward behaves like Kafka 4, but keeps some things that Kafka 4.0 has removed while a cluster can still have brokers
// of Kafka 3.9. docs/reference/differences.md lists them.
#pragma once

#include <cstdint>

#include "engine/core/metadata_version.h"

namespace hayward::core {

// The highest metadata.version that Kafka 3.9 supports.
inline constexpr MetadataVersion kafka_3_9{21};

// `level` is a metadata.version, or 0 if it is unknown.
constexpr bool is_level_of_kafka_3(std::int16_t level) { return level > 0 && level <= kafka_3_9.level; }

// The highest metadata.version that a registered broker or controller supports; 0 if it has not told.
template <class Registration>
std::int16_t highest_level_of(const Registration& node) {
  for (const auto& feature : node.features) {
    if (feature.name == metadata_version_feature) return feature.max;
  }
  return 0;
}

}  // namespace hayward::core
