// The server side of the network. It accepts connections, splits their bytes into requests, passes them on one at a
// time per connection, and sends the responses. It uses only a ring::Port, so it also runs on a simulated network.
// Its limits are in ServerConfig and in net/wire/limits.h.
// Owner: one shard; all calls and callbacks run on its thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "engine/core/log_level.h"
#include "engine/core/node/requests/served_apis.h"
#include "engine/host/driver/ports.h"
#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/ring.h"
#include "net/inbound/connection_limits.h"
#include "net/inbound/limit_log.h"
#include "net/inbound/listener.h"
#include "net/inbound/stats.h"
#include "net/wire/limits.h"

namespace hayward::net {

// Settings. Each comment names the key in server.properties, if there is one.
struct ServerConfig {
  std::int32_t request_max_bytes = 104857600;  // socket.request.max.bytes
  // If a request is larger than this limit, only its beginning is stored, so that it can be refused with a response.
  std::int32_t kept_request_bytes = core::max_request_bytes;
  std::int32_t kept_config_request_bytes = max_config_request_bytes;  // the same for IncrementalAlterConfigs
  std::int64_t idle_ms = 600000;                                      // connections.max.idle.ms
  ConnectionLimits limits{};  // only used by the server that accepts connections
  // The number of connections of each listener, shared by the servers of all shards. Null: the max.connections limits
  // of single listeners have no effect.
  std::shared_ptr<ListenerCounts> listener_counts{};
  // While a request waits for its response, the connection stores up to this number of further bytes and then stops
  // reading.
  std::size_t read_ahead_bytes = default_read_ahead_bytes;
  // Limit for the received bytes that all connections store together; at least the size of one kept request. At the
  // limit, a connection is closed if it must store more than read_ahead_bytes.
  std::size_t buffered_bytes_max = default_buffered_bytes;
  // Further room for smaller requests, so that large ones cannot keep them out. When this is full, too, a connection
  // can store only a few kilobytes. Clients that have not logged in yet have a separate room of the same size.
  std::size_t spare_bytes() const { return buffered_bytes_max / 4; }
  // The bytes that the servers of all shards store. Null: each server counts alone.
  std::shared_ptr<std::atomic<std::uint64_t>> buffered_on_all_shards{};
  std::int64_t stop_drain_ms = 1000;  // how long stop() waits for responses to be sent
  std::uint16_t shard = 0;
  // TLS handshakes and SASL logins run on a thread of their own. Simulated servers have no threads: they do the
  // handshakes on the shard, and do not support SASL.
  bool handshake_thread = false;
  std::size_t handshake_helpers = 0;         // further threads, for when many clients connect at once
  metrics::ShardMetrics* metrics = nullptr;  // of this shard; null: no metrics
  std::shared_ptr<LimitLog> limit_log{};     // of the process; null: this server has its own
};

// How the server that accepts connections recognizes the other voters, which no limit may keep out (admission.h).
struct Voters {
  std::string listener{};                 // to which they connect
  std::function<bool()> exist{};          // false: this node is the only voter
  std::function<bool()> are_connected{};  // true: each of them has a working connection
  std::function<bool(const core::Request& request)> have_sent{};
};

class Server : public driver::NetPort {
 public:
  // `apis` is the table of served APIs (core::served_apis()), in ascending order of their keys. It must live longer
  // than the server.
  Server(ring::Port& port, const ServerConfig& config, std::span<const core::ServedApi> apis, driver::NetEvents events,
         LogLine log);
  // This object may be destroyed only if no operation is running: after stop() has called `done`, or when the port will
  // not run again.
  ~Server() override;

  // Takes over the descriptors and starts to accept connections.
  void listen(std::vector<OpenListener> listeners, Voters voters = {});

  void reply(core::ConnectionId connection, Buffer bytes) override;
  void reply_with_copy(core::ConnectionId connection, Bytes bytes) override;
  void reply_with_log_bytes(core::ConnectionId connection, Buffer head, driver::LogBytes slice, Buffer tail,
                            bool compact_length) override;
  void close_connection(core::ConnectionId connection, const std::string& reason) override;
  void cut_off(core::ConnectionId connection) override;
  void adopt(driver::Handover&& handover) override;
  void moved_connection_closed(const core::ClientAddress& address) override;
  void stop(std::function<void()> done) override;
  // Replaces the limits. If too many connections are open, closes those that were inactive for the longest time.
  void set_limits(ConnectionLimits limits);

  const Stats& stats() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hayward::net
