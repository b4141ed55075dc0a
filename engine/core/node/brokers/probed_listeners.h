// Chooses the advertised listeners at which a late broker is probed (late_brokers.h).
// Runs on shard 0 of the active controller.
//
// A registration lists its listeners in any order, and an ingress in front of an external one can answer for a dead
// broker. So a probe goes only where the broker itself is likely to listen.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/core/image/cluster.h"
#include "engine/core/start.h"

namespace hayward::core {

class ProbedListeners {
 public:
  // The cluster must not change while this object exists.
  ProbedListeners(const Cluster& cluster, const NodeConfig& config);

  // Returns the listener of the broker's watch connection, and then the one for other brokers. `watched_port` is 0
  // without a watch connection.
  std::vector<const Endpoint*> of(const BrokerRegistration& broker, std::uint16_t watched_port) const;

 private:
  std::string inter_broker_;  // inter.broker.listener.name, which many controllers are not told
  std::map<std::pair<std::string_view, std::uint16_t>, int> users_;  // how many unfenced brokers advertise an address
};

}  // namespace hayward::core
