// Connects the controller with the system: turns completions of the ring into events for the controller, and carries
// out the controller's effects in order. Renews leases as soon as heartbeats arrive, and makes sure that a pause of
// this process does not expire the leases of living brokers. If there are other shards, it exchanges mail with them
// through ShardSet.
// Owner: the server (tools/server). Runs on shard 0.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"
#include "engine/core/shards/deaf_time.h"
#include "engine/core/shards/shard_leases.h"
#include "engine/host/driver/batch_times.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/heartbeat_pace.h"
#include "engine/host/driver/ports.h"
#include "engine/host/driver/replica_reads.h"
#include "engine/host/driver/shard_set.h"
#include "engine/host/driver/watch_connections.h"
#include "engine/host/metrics/metrics.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/ring.h"
#include "engine/host/ring/thread_cpu.h"

namespace hayward::driver {

// The state machine that the driver runs: core::Node, or a fake in tests.
struct Controller {
  std::function<void(const Time& now, core::Effects& out)> start;
  std::function<void(const Time& now, const core::Event& event, core::Effects& out)> step;
  std::function<bool()> queue_is_full = [] { return false; };
  std::function<bool()> only_surveys = [] { return false; };
};

// Measures the CPU time of the controller's long steps. Unlike their duration, it does not grow when other processes
// use the same core. Reading the CPU clock is a system call, so short steps share one reading. A result can therefore
// be up to half a millisecond too high, but never too low.
class StepMeter {
 public:
  void begin(std::int64_t now_ns) {
    if (now_ns - read_at_ns_ < precision_ns) return;
    read_at_ns_ = now_ns;
    cpu_ns_ = ring::thread_cpu_ns();
  }

  void end(std::int64_t duration_ns, metrics::ControllerMetrics& to) const {
    const std::int64_t ns =
        duration_ns < precision_ns ? duration_ns : std::min(duration_ns, ring::thread_cpu_ns() - cpu_ns_);
    to.step_cpu.record(ns);
    to.longest_step_cpu_ns = std::max<std::uint64_t>(to.longest_step_cpu_ns, static_cast<std::uint64_t>(ns));
  }

 private:
  static constexpr std::int64_t precision_ns = 500'000;
  std::int64_t read_at_ns_ = 0;
  std::int64_t cpu_ns_ = 0;
};

class Driver {
 public:
  enum class Outcome : std::uint8_t { running, stopped, failed };

  // `log_end` is the end (exclusive) of the metadata log after recovery.
  Driver(ring::Port& port, const Settings& settings, Offset log_end, Controller controller, LogLine log_line);
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  // The callbacks for the LogPort, the NetPort and the PeerPort. These three objects are created after the driver and
  // passed to attach().
  LogEvents log_events();
  NetEvents net_events();
  PeerEvents peer_events();
  ProbePort::Answered probe_events();
  // `net` handles the client connections of shard 0. `peers` is null if there are no other controllers. `shards` is
  // null if there is only one shard; otherwise the other shards own all leases.
  struct Attached {
    LogPort& log;
    NetPort& net;
    PeerPort* peers = nullptr;
    ShardSet* shards = nullptr;
    ProbePort* probes = nullptr;  // null: no broker is probed
  };
  void attach(const Attached& attached);

  // Call this once, after attach() and before the first run_once().
  void start();
  // Runs one loop iteration: waits for completions (if `wait` is true and there is no other work), handles them, and
  // then checks for expired leases. Returns false when the loop must end, because outcome() is not `running` any more.
  bool run_once(bool wait);
  // Starts an orderly shutdown (for SIGTERM): first the controller stops, then the connections, then the log.
  void stop();
  // Gives the controller a Tick in the next loop iteration. Call this after giving it work between two events.
  void request_tick() { node_timer_.set_if_earlier(port_.now_ns()); }

  Outcome outcome() const { return outcome_; }
  // The reason of a failure. It has also been logged.
  const std::string& failure() const { return failure_; }
  const core::ShardLeases& leases() const { return leases_; }

 private:
  Time now() const { return {{port_.now_ns()}, port_.wall_ms()}; }
  void begin_iteration();
  void post(core::Event event);
  void handle(const core::Event& event);
  void handle_waiting();
  void carry_out();
  void carry_out(core::Effect& effect);
  void send_to_peer(core::SendToPeer& send);
  void set_log_end(Offset end);
  void report_expired(Epoch controller_epoch);
  void on_node_timer();
  void receive();
  void post_request(core::Request request);
  void post_mailed(const core::Request& request);
  void on_arrived(const core::Request& request);
  bool must_wait(const core::Request& request, bool others_wait);
  void on_request(const core::Request& request);
  void end_iteration(unsigned completions);
  void shut_down();
  void fail(std::string reason);

  ring::Port& port_;
  Controller controller_;
  LogLine log_line_;
  const std::uint16_t shard_count_;
  const core::WorkLimits limits_;
  metrics::ShardMetrics* const shard_metrics_;            // null: no metrics
  metrics::ControllerMetrics* const controller_metrics_;  // null: no metrics
  LogPort* log_ = nullptr;
  NetPort* net_ = nullptr;
  PeerPort* peers_ = nullptr;
  ProbePort* probes_ = nullptr;
  ShardSet* shards_ = nullptr;

  core::ShardLeases leases_;  // owns leases only if there are no other shards
  HeartbeatPace heartbeat_pace_;
  WatchConnections watch_connections_;
  core::DeafTime deaf_time_;
  ReplicaReads reads_;
  Offset log_end_;
  ring::DeadlineTimer node_timer_;
  ring::DeadlineTimer lease_timer_;  // lease_timer_ and retry_timer_ only wake the loop
  ring::DeadlineTimer retry_timer_;

  core::Effects effects_;
  // Events that arrived while another event was being handled. They must not refer to memory that they do not own.
  std::deque<core::Event> waiting_events_;
  bool wants_tick_ = false;  // the controller has asked for a Tick without any delay
  StepMeter step_meter_;
  bool handling_event_ = false;
  bool iteration_begun_ = false;
  std::int64_t spent_on_requests_ns_ = 0;  // in this loop iteration
  std::int64_t iteration_begun_ns_ = 0;
  std::optional<BatchTimes> batch_times_;  // nullopt: no metrics
  bool shutting_down_ = false;
  Outcome outcome_ = Outcome::running;
  std::string failure_;
};

}  // namespace hayward::driver
