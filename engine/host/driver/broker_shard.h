// One of the shards 1, 2, ...: owns the leases and connections of its brokers, and answers their steady heartbeats and
// fetches. Sends all other requests to shard 0 by mail (mail.h), and gets the responses back by mail.
// Owner: the shard's thread, which calls all functions. The main thread creates and destroys this object while the
// shard's thread is not running.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "engine/core/event.h"
#include "engine/core/shards/observer_fetches.h"
#include "engine/core/shards/shard_leases.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/heartbeat_pace.h"
#include "engine/host/driver/mail.h"
#include "engine/host/driver/ports.h"
#include "engine/host/ring/deadline_timer.h"
#include "engine/host/ring/ring.h"

namespace hayward::driver {

class BrokerShard {
 public:
  // `index` is at least 1 and below `settings.shards`. `wake_controller` wakes the loop of shard 0.
  BrokerShard(ring::Port& port, const Settings& settings, std::uint16_t index, ShardLink& link,
              const SharedLogEnd& log_end, std::function<void()> wake_controller, LogLine log_line);
  BrokerShard(const BrokerShard&) = delete;
  BrokerShard& operator=(const BrokerShard&) = delete;

  // The callbacks for the NetPort, which is created later and passed to attach().
  NetEvents net_events();
  void attach(NetPort& net) { net_ = &net; }

  // Runs one loop iteration. Waits for completions or a wake-up if `wait` is true and there is no other work.
  void run_once(bool wait);

  const core::ShardLeases& leases() const { return leases_; }
  const core::ObserverFetches& fetches() const { return fetches_; }

 private:
  MonoTime now() const { return {port_.now_ns()}; }
  Offset log_end() const { return Offset{log_end_.load(std::memory_order_relaxed)}; }
  void begin_iteration();
  void end_iteration(unsigned completions);
  void on_arrived(const core::Request& request);
  void on_request(const core::Request& request);
  void receive(ToShard& mail);
  void carry_out(core::Effect& effect);
  void answer_due_fetches();
  void send_mailed_records();
  void report_observers();
  void send(core::ObserverFetches::Answers&& answers);

  ring::Port& port_;
  const Settings settings_;
  const std::uint16_t index_;
  ShardLink& link_;
  const SharedLogEnd& log_end_;
  LogLine log_line_;
  NetPort* net_ = nullptr;
  core::ShardLeases leases_;
  HeartbeatPace heartbeat_pace_;
  core::ObserverFetches fetches_;
  MonoTime observers_reported_at_;            // when observers' fetches were last reported to the controller
  std::deque<LogBytesReply> mailed_records_;  // the net ignores responses to closed connections
  Outbox<ToController> outbox_;
  ring::DeadlineTimer lease_timer_;  // lease_timer_, fetch_timer_ and retry_timer_ only wake the loop
  ring::DeadlineTimer fetch_timer_;
  ring::DeadlineTimer retry_timer_;
  bool iteration_begun_ = false;
  std::int64_t iteration_begun_ns_ = 0;
};

}  // namespace hayward::driver
