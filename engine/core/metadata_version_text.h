// Writes a level of metadata.version as Kafka's tools do, for text that people read.
#pragma once

#include <cstdint>
#include <string>

#include "engine/core/metadata_version.h"

namespace hayward::core {

// For example "4.4-IV2". A level of a later release has no name here, and is written as "level 40".
inline std::string metadata_version_text(std::int16_t level) {
  if (const auto version = metadata_version_from_level(level)) return std::string(version->name());
  return level > 0 ? "level " + std::to_string(level) : "unknown";
}

}  // namespace hayward::core
