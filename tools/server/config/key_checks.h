// Checks each setting of server.properties by itself: type, range, and whether Hayward supports it.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/properties.h"
#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/server_config.h"

namespace hayward::config {

// `raw` contains the settings as they are in the file. `properties` contains the same settings, with variables replaced
// by their values. Adds a fault for each invalid value and for each key that is not supported yet. Adds notes about
// unknown keys and about keys without effect.
void check_keys(const Properties& properties, const Properties& raw, Faults& faults, std::vector<std::string>& notes);

// Whether Hayward knows this key, although find_key() does not.
bool is_unlisted_key(std::string_view name);

// Returns the type of a setting, or nullopt if neither Kafka nor Hayward defines the setting. `name` may begin with the
// prefix of any listener, or with the prefix of a listener and a SASL mechanism.
std::optional<Type> type_of_setting(std::string_view name);

}  // namespace hayward::config
