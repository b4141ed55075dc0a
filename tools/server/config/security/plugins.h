// Checks the settings that name Java classes, for example a class that the operator has written. Hayward cannot load
// Java code, so it starts only if its own code can replace the named class.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/properties.h"

namespace hayward::config {

// Returns an error if Hayward's own code cannot replace the Java class `name`, the value of the setting `key`. A
// missing value is never an error.
std::expected<void, std::string> check_plugin(std::string_view key, const std::optional<std::string>& name);

// Returns one error that names Confluent's authorizer and the principal builders of the controller's `listeners`, or
// nullopt. These classes decide which client may do what, so a controller must not start without them.
std::optional<std::string> find_vendor_classes(const Properties& properties, const std::vector<std::string>& listeners);

}  // namespace hayward::config
