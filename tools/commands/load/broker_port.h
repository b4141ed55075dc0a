// The port of a model broker that will crash. Each Hayward voter keeps an idle connection to it, and believes in a
// crash only if that connection ends with FIN (see broker_watch.h). Nothing is sent on it, so this port needs neither
// TLS nor SASL. Must outlive its ring. Only one thread may use it.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>

#include "engine/host/ring/ring.h"

namespace hayward::tools {

// Kafka's socket.receive.buffer.bytes. The controller takes a port and fetches without it for those of a proxy.
inline constexpr int kafka_receive_buffer_bytes = 102'400;

class BrokerPort {
 public:
  explicit BrokerPort(ring::Port& ring);
  BrokerPort(const BrokerPort&) = delete;
  BrokerPort& operator=(const BrokerPort&) = delete;

  // Listens on a free port of the host in `address`, and returns that port.
  std::expected<std::uint16_t, std::string> open(sockaddr_storage address);
  void close();
  // Whether the kernel refuses connections.
  bool closed() const {
    return listener_ < 0 && !close_listener_.in_flight && connections_.empty() && !close_connection_.in_flight;
  }
  // Whether a connection has come since open(), and is old enough for the controller to trust it.
  bool is_watched() const;

 private:
  void on_accept(const ring::Completion& completion);
  void close_next_connection();

  ring::Port& ring_;
  ring::Fd listener_ = -1;
  bool closing_ = false;
  std::optional<std::int64_t> first_connection_ns_;
  std::deque<ring::Fd> connections_;  // accepted, and not closed yet
  ring::Operation accept_, cancel_, close_listener_, close_connection_;
};

}  // namespace hayward::tools
