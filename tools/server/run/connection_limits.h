// Reads the limits for connections from server.properties and from the settings that were changed at run time.
// Owner: the server. Runs at start-up, and later on shard 0.
#pragma once

#include <string>
#include <vector>

#include "net/inbound/connection_limits.h"
#include "tools/server/run/node_settings.h"

namespace hayward::tools {

// Returns the settings of server.properties with addresses in place of the host names in
// max.connections.per.ip.overrides. Resolving a name can take seconds, so call this before the controller runs. A name
// that has no address stays as it is.
Properties resolve_host_names(Properties file);

struct ReadLimits {
  net::ConnectionLimits limits;
  std::vector<std::string> faults;  // one line for each invalid value; `limits` does not contain these values
};
// `file` is the result of resolve_host_names(). The settings of this node take precedence over those of all nodes,
// which take precedence over `file`. No setting can allow more than `most_clients` connections.
ReadLimits read_connection_limits(const Properties& file, const NodeSettings& node,
                                  std::int32_t most_clients = net::ConnectionLimits::none);

}  // namespace hayward::tools
