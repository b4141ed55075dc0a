// Finds the addresses that Hayward's parsers take although Kafka's refuse them, such as "${HOST}:9093". `format` and
// `check` refuse them. A start only warns, because a node that has run with such a value must keep running.
// Runs at start-up.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "tools/server/config/server_config.h"

namespace hayward::config {

// One line for each fault, with the value and the cure. `config` was read without a fault.
Faults address_faults(const ServerConfig& config);

// Says how to correct `host`; nullopt if it has only the characters of a name or an address.
std::optional<std::string> cure_for_host(std::string_view host);

}  // namespace hayward::config
