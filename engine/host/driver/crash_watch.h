// Connects the crash detector (engine/core/shards/crash_detector.h) with the system: tells it about the connections of
// all shards and about the controller's effects, and carries out its probes.
// Owner: the driver. CrashWatch runs on shard 0, with_connection_news() on any shard.
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "engine/core/effect.h"
#include "engine/core/shards/cluster_access.h"
#include "engine/core/shards/crash_detector.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/port_prober.h"
#include "engine/host/driver/ports.h"

namespace hayward::driver {

// Returns callbacks that do the same as `events`, and also `tell` when a connection of a broker begins or ends.
// `allows` says whether the client of a request may do CLUSTER_ACTION.
NetEvents with_connection_news(NetEvents events, std::function<bool(const core::Request&)> allows,
                               const std::function<void(const core::ConnectionNews&)>& tell);

class CrashWatch {
 public:
  CrashWatch(ring::Port& port, const Settings& settings, LogLine log_line);

  // Adds the watch to the callbacks for the connections of shard 0.
  NetEvents watch(NetEvents events);
  void note(const core::ConnectionNews& news) { detector_.note(news, now()); }
  // Call this for every effect of the controller.
  void follow(const core::Effect& effect);
  // Call this at the end of each loop iteration. Returns events for the controller.
  std::vector<core::BrokerCrashed> poll();

 private:
  MonoTime now() const { return {port_.now_ns()}; }
  PortProber& idle_prober();

  ring::Port& port_;
  LogLine log_line_;
  const bool enabled_;
  metrics::ControllerMetrics* const metrics_;  // null: no metrics
  core::CrashDetector detector_;
  core::ClusterAccess access_;
  std::deque<PortProber> probers_;  // at most CrashDetector::max_probes
  ring::DeadlineTimer timer_;       // only wakes the loop
};

}  // namespace hayward::driver
