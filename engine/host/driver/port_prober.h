// Carries out one probe at a time: tries to open a TCP connection, and closes it again without sending a byte. So a
// probe is the same for every security protocol, and looks like the health check of a load balancer.
// Owner: CrashWatch. Runs on shard 0.
#pragma once

#include <functional>

#include "engine/core/shards/crash_detector.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/ring.h"

namespace hayward::driver {

class PortProber {
 public:
  // Called once for each probe, when the prober is idle again. This can be before start() returns.
  using Done = std::function<void(const core::PortProbe&, core::PortProbe::Result)>;
  PortProber(ring::Port& port, Done done);
  PortProber(const PortProber&) = delete;
  PortProber& operator=(const PortProber&) = delete;

  bool idle() const { return fd_ < 0; }
  void start(const core::PortProbe& probe);

 private:
  void on_connected(std::int32_t result);
  void on_timeout();
  void close_when_unused();

  ring::Port& port_;
  Done done_;
  ring::DeadlineTimer timer_;
  ring::Operation connect_, cancel_, close_;
  ring::Fd fd_ = -1;
  sockaddr_storage address_{};
  core::PortProbe probe_;
  core::PortProbe::Result result_ = core::PortProbe::Result::unknown;
};

}  // namespace hayward::driver
