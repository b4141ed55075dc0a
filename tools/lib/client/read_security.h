// Reads the security settings of a tool from the file that --command-config names.
// Owner: tools. Only one thread may use it.
#pragma once

#include <expected>
#include <string>

#include "engine/base/properties.h"
#include "tools/server/config/security/connection_security.h"

namespace hayward::tools {

// `properties` are the settings of a Kafka client (security.protocol, ssl.*, sasl.*), or the server.properties of a
// controller. With the settings of a controller, the tool connects in the same way as this controller connects to other
// controllers. All variables must already be replaced by their values.
std::expected<config::ConnectionSecurity, std::string> read_client_security(const Properties& properties);

}  // namespace hayward::tools
