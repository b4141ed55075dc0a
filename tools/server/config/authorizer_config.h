// Reads the settings of the authorizer and of delegation tokens.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <string>
#include <vector>

#include "engine/core/start.h"
#include "tools/server/config/server_config.h"

namespace hayward::config {

// Adds faults and notes. An authorizer other than Kafka's own is a fault: Hayward cannot ask it, and must not decide in
// its place.
void read_authorizer_and_tokens(const Properties& properties, core::NodeConfig& node, Faults& faults,
                                std::vector<std::string>& notes);

}  // namespace hayward::config
