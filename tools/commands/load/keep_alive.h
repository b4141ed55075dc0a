// A phase sends only the heartbeats that it measures. But a running broker must keep its lease also while it waits: for
// other brokers to be unfenced, for other threads, or for its kill. So a broker that has been silent for too long sends
// a heartbeat that no phase counts.
// Must outlive its port. Only one thread may use it.
#pragma once

#include <memory>
#include <vector>

#include "engine/host/ring/deadline_timer.h"
#include "tools/commands/load/brokers.h"

namespace hayward::tools {

class KeepAlive {
 public:
  using Connections = std::vector<std::unique_ptr<LoadConnection>>;
  // Each broker that runs has the connection with the same index.
  KeepAlive(ring::Port& port, std::vector<LoadBroker>& brokers, const Connections& connections, double interval_s);

  void start() { timer_.set(port_.now_ns() + check_ns_); }
  void stop() { timer_.set(INT64_MAX); }
  // From now on, a phase sends a heartbeat of each broker every `period_s`. Heartbeats are added only if it fails to.
  void leave_to_phase(double period_s);
  void take_back() { longest_silence_s_ = interval_s_; }

 private:
  void check();

  ring::Port& port_;
  std::vector<LoadBroker>& brokers_;
  const Connections& connections_;
  const double interval_s_;
  const std::int64_t check_ns_;
  double longest_silence_s_;
  ring::DeadlineTimer timer_;
};

}  // namespace hayward::tools
