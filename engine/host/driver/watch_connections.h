// Tells the controller what the system knows about the processes of brokers: keeps the watch connections that it asks
// for, and collects the news of these and of the brokers' own connections on all shards.
// WatchConnections runs on shard 0, with_connection_news() on any shard.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/shards/cluster_access.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/ports.h"
#include "engine/host/driver/watch_connection.h"

namespace hayward::driver {

// Returns callbacks that do the same as `events`, and also `tell` when a connection of a broker begins or ends.
// `allows` says whether the client of a request may do CLUSTER_ACTION.
NetEvents with_connection_news(NetEvents events, std::function<bool(const core::Request&)> allows,
                               const std::function<void(const core::ConnectionNews&)>& tell);

class WatchConnections {
 public:
  WatchConnections(ring::Port& port, const Settings& settings);

  // Adds the news to the callbacks for the connections of shard 0.
  NetEvents watch(NetEvents events);
  void note(const core::ConnectionNews& news) { news_.emplace_back(news); }
  void set_access(const core::PublishClusterAccess& access) { access_.replace(access.rules); }
  void carry_out(core::WatchBroker&& watch);
  // Call these two at the end of each loop iteration. The first returns events for the controller.
  std::vector<core::Event> take_news() { return std::exchange(news_, {}); }
  void begin_attempts();
  // Closes all watch connections.
  void stop();

 private:
  void retire(std::unique_ptr<WatchConnection> connection);
  void note_state(const core::WatchNews& news);
  bool may_attempt() const;

  const std::size_t max_connections_;
  WatchConnection::Owner owner_;
  core::ClusterAccess access_;
  std::map<NodeId, std::unique_ptr<WatchConnection>> connections_;
  std::deque<std::unique_ptr<WatchConnection>> retired_;  // until their operations have ended
  std::deque<NodeId> due_;
  std::set<NodeId> ended_;  // their connections are closed or silent, so their attempts come first
  std::vector<core::Event> news_;
  std::int64_t next_attempts_ns_ = 0;
  ring::DeadlineTimer timer_;  // only wakes the loop
};

}  // namespace hayward::driver
