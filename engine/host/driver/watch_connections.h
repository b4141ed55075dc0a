// Tells the controller what the system knows about the processes of brokers: keeps the watch connections that it asks
// for, and collects the news of these and of the brokers' own connections on all shards.
// WatchConnections runs on shard 0, with_connection_news() on any shard.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/network_effects.h"
#include "engine/core/shards/cluster_access.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/ports.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/ring.h"

namespace hayward::driver {

// Returns callbacks that do the same as `events`, and also `tell` when a connection of a broker begins or ends.
// `allows` says whether the client of a request may do CLUSTER_ACTION.
NetEvents with_connection_news(NetEvents events, std::function<bool(const core::Request&)> allows,
                               const std::function<void(const core::ConnectionNews&)>& tell);

// The watch connection to one broker (watch_connection.cc).
class WatchConnection {
 public:
  struct Owner {
    ring::Port& port;
    std::int64_t session_ns;
    std::function<void(const core::WatchNews& news)> tell;
    std::function<void(WatchConnection& connection)> due;  // the connection waits for attempt()
    std::size_t sockets = 0;                               // of all connections
  };
  // The connection is due at once, without a call of Owner::due.
  WatchConnection(Owner& owner, core::WatchBroker watch);
  WatchConnection(const WatchConnection&) = delete;
  WatchConnection& operator=(const WatchConnection&) = delete;

  NodeId broker() const { return watch_.broker.id; }
  // Does nothing unless the connection is due.
  void attempt();
  // Closes the connection for good. The object may be destroyed when it is quiet.
  void retire();
  bool quiet() const;

 private:
  enum class Step : std::uint8_t { due, connecting, young, open, closing, resting, retired };

  MonoTime now() const { return {owner_.port.now_ns()}; }
  // Whether the last connection has ended in a way that can be evidence of a crash.
  bool is_suspect() const;
  std::int64_t patience_ns() const;
  void on_submitted();
  void on_connected(std::int32_t result);
  void on_received(std::int32_t result);
  void on_timer();
  void fail_attempt();
  void close(MonoTime next_attempt);
  void close_when_unused();

  Owner& owner_;
  const core::WatchBroker watch_;
  Step step_ = Step::due;
  core::WatchNews news_;
  std::size_t port_index_ = 0;
  MonoTime tried_at_{};
  MonoTime next_attempt_{};
  std::int64_t connect_ns_ = 0;  // how long the last connection took
  ring::DeadlineTimer timer_;
  ring::Operation submitted_, connect_, receive_, cancel_, close_;
  ring::Fd fd_ = -1;
  sockaddr_storage address_{};
  std::array<std::byte, 64> discarded_{};  // a TLS listener may send an alert before it closes the connection
};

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
