// Finds the controllers in the server.properties that a command has got as --command-config.
#pragma once

#include <string>

#include "engine/base/properties.h"

namespace hayward::tools {

// Returns host:port,...: first the node's own controller listener, and then the quorum. Empty for the file of a client.
std::string controllers_in(const Properties& properties);

}  // namespace hayward::tools
