// Tells systemd that the controller is ready, that it stops, and regularly that its main loop still runs (the
// watchdog). Does nothing without systemd. The protocol is one datagram per message (see sd_notify(3)), so this needs
// no library.
// Owner: tools. Runs on shard 0.
#pragma once

#include <cstdint>
#include <string>

#include "engine/host/ring/deadline_timer.h"

namespace hayward::tools {

class ServiceManager {
 public:
  // Must outlive the port.
  explicit ServiceManager(ring::Port& port);

  void ready();
  void stopping() const { send("STOPPING=1"); }

 private:
  void send(const std::string& message) const;
  void on_watchdog();

  ring::Port& port_;
  std::string socket_;            // from NOTIFY_SOCKET; empty without systemd
  std::int64_t watchdog_ns_ = 0;  // how often to report that the loop runs; 0: never
  ring::DeadlineTimer watchdog_;
};

}  // namespace hayward::tools
