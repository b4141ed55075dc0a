// Finds out which connections of one shard belong to brokers. A connection belongs to the broker that its first
// heartbeat or fetch names. Only the first request and the end of a connection are news, so steady traffic causes no
// mail between shards.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "engine/core/event.h"

namespace hayward::core {

class BrokerConnections {
 public:
  // Whether `request` can tell something that is not known yet. This is cheap enough for every request.
  bool may_be_news(const Request& request) const;
  // The caller must have checked may_be_news(), and that the client may do CLUSTER_ACTION.
  std::optional<ConnectionNews> note(const Request& request);
  std::optional<ConnectionNews> closed(ConnectionId connection);

 private:
  struct Known {
    std::optional<ConnectionId> connection;
    BrokerIncarnation broker{no_node, BrokerEpoch{-1}};
  };
  const Known* find(ConnectionId connection) const;

  std::vector<Known> by_slot_;
};

}  // namespace hayward::core
