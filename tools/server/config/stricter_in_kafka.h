// Hayward understands some addresses and names that stop the start of Kafka's controller. An operator must not learn
// this only while going back to Kafka, so a line in the log names each of them. Runs at start-up.
#pragma once

#include "engine/base/properties.h"
#include "tools/server/config/server_config.h"

namespace hayward::config {

// `config` was read from `properties` without a fault. Adds to its notes. Returns faults for the settings whose meaning
// is in doubt and decides about security.
Faults check_as_strictly_as_kafka(const Properties& properties, ServerConfig& config);

}  // namespace hayward::config
