// The addresses on which the controller listens, and those that it advertises to brokers and other controllers.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <string>
#include <vector>

#include "tools/server/config/server_config.h"
#include "tools/server/config/settings.h"

namespace hayward::config {

// `names` is controller.listener.names, in upper case. Adds faults to `s`, which reads `properties`.
// `config.node.static_voters` must be set before.
void read_listeners(const Properties& properties, Settings& s, ServerConfig& config,
                    const std::vector<std::string>& names);

}  // namespace hayward::config
