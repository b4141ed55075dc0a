// The topic configs that Kafka 3.9 accepts and Kafka 4 does not: three keys, and a small segment.bytes.
//
// Brokers of 3.9 obey them, so the image and the snapshots always keep them. The keys can be set until metadata.version
// reaches 4.0. Afterwards they can be deleted, and do not stand in the way of other changes.
#pragma once

#include <expected>
#include <span>
#include <string>

#include "engine/core/control/configs/config_definition.h"

namespace hayward::core {

class Image;

// Sorted by name.
std::span<const ConfigKey> old_topic_config_keys();

// Checks the old configs that this cluster allows, and returns the others, for validate_topic_configs(). The error is
// the text for INVALID_CONFIG.
std::expected<ConfigMap, std::string> without_old_configs(const Image& image, const ConfigMap& proposed,
                                                          const ConfigMap& existing);

}  // namespace hayward::core
