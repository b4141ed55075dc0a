// Finds settings that name Java classes of Confluent. Such a class can decide which client may do what, so a controller
// must not start without it.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/base/properties.h"

namespace hayward::config {

// Returns an error message that names all settings with classes of Confluent; nullopt if there are none. `listeners`
// are the names of the controller's listeners.
std::optional<std::string> find_vendor_classes(const Properties& properties, const std::vector<std::string>& listeners);

}  // namespace hayward::config
