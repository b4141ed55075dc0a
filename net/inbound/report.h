// Writes log lines about connections that were closed because of an error. Writes at most one line of each kind in ten
// seconds, so that many bad connections do not fill the log. The next line contains the number of suppressed lines.
// Owner: the Server. Runs on the shard of the server.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "net/inbound/server.h"
#include "net/inbound/stats.h"

namespace hayward::net {

class Report {
 public:
  explicit Report(LogLine log) : log_(std::move(log)) {}

  // Logs that a connection was closed because of `reason`. Ordinary reasons (peer_closed, stopping) are not logged,
  // and limits are left to the LimitLog.
  void closed(std::int64_t now_ns, CloseReason reason, const core::ClientAddress& address, const std::string& detail);
  // Logs that no connection to another controller is possible, because the TLS handshake or the login has failed.
  void peer_failed(std::int64_t now_ns, const core::Endpoint& peer, const std::string& what, const std::string& reason);

 private:
  struct RateLimit {
    std::int64_t next_line_ns = INT64_MIN;
    std::uint64_t suppressed = 0;
  };
  void line(RateLimit& limit, std::int64_t now_ns, std::string text);

  LogLine log_;
  std::array<RateLimit, close_reason_count> closed_{};
  RateLimit peer_;
};

}  // namespace hayward::net
