// Asks running brokers how much of the metadata log they have. A broker does not serve its copy, but its response to
// ApiVersions names the last offset that it has applied, also without a quorum and before a login. An offset does not
// prove a common history. Runs on the main thread, and starts threads that end with the call.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/core/image/cluster.h"

namespace hayward::tools::recovery {

struct BrokerAnswer {
  NodeId broker;
  std::optional<Offset> end;  // after its last applied record; nullopt: it has not answered
  std::string address;        // that has answered
  std::string error;          // why no address has
};

// Returns one answer for each broker, in the same order. `security_file` is read only if a listener uses TLS.
std::vector<BrokerAnswer> ask_brokers(const std::vector<const core::BrokerRegistration*>& brokers,
                                      const std::string& cluster_id, const std::string& security_file);

}  // namespace hayward::tools::recovery
