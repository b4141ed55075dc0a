// The port of a model broker that will crash. Hayward believes in a crash only if a port of the broker has accepted a
// connection, and later refuses one (see crash_detector.h). Its probes send nothing, so this port closes each
// connection at once, and needs neither TLS nor SASL.
// Owner: `hayward load`. Must outlive its ring. Only one thread may use it.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "engine/host/ring/ring.h"

namespace hayward::tools {

class BrokerPort {
 public:
  explicit BrokerPort(ring::Port& ring);
  BrokerPort(const BrokerPort&) = delete;
  BrokerPort& operator=(const BrokerPort&) = delete;

  // Listens on a free port of the host in `address`, and returns that port.
  std::expected<std::uint16_t, std::string> open(sockaddr_storage address);
  void close();
  // Whether the kernel refuses connections.
  bool closed() const { return listener_ < 0 && !close_listener_.in_flight; }
  // Whether a connection has come since open().
  bool probed() const { return probed_; }

 private:
  void on_accept(const ring::Completion& completion);
  void close_next_probe();

  ring::Port& ring_;
  ring::Fd listener_ = -1;
  bool closing_ = false;
  bool probed_ = false;
  std::vector<ring::Fd> probes_;  // accepted, and not closed yet
  ring::Operation accept_, cancel_, close_listener_, close_probe_;
};

}  // namespace hayward::tools
