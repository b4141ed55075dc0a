// Sends the responses to steady heartbeats, and keeps brokers that start together from crowding out all other work.
//
// Until a broker has read the log up to its own registration, it sends its next heartbeat 10 ms after each response. A
// few thousand such brokers would take all of a shard's time, although they wait for the responses to their fetches. So
// their heartbeats are answered at a fixed rate. That rate delays nobody while up to a hundred brokers start, and it
// never applies to a broker that has caught up. The lease was renewed when the heartbeat arrived, and no response
// waits for more than a sixteenth of a session.
// Runs on the shard that has the leases.
#pragma once

#include <cstdint>
#include <deque>

#include "engine/core/shards/steady_heartbeats.h"
#include "engine/host/driver/driver_settings.h"
#include "engine/host/driver/ports.h"
#include "engine/host/ring/deadline_timer.h"

namespace hayward::driver {

class HeartbeatPace {
 public:
  HeartbeatPace(ring::Port& port, const Settings& settings);

  // `net` must be the same in all calls.
  void reply(NetPort& net, core::ConnectionId connection, const core::SteadyHeartbeats::Answer& answer);

 private:
  struct Held {
    std::int64_t until_ns = 0;
    core::ConnectionId connection;
    core::SteadyHeartbeats::Answer answer{};
  };

  void send_due();

  ring::Port& port_;
  const std::int64_t each_ns_;
  const std::int64_t longest_wait_ns_;
  NetPort* net_ = nullptr;
  std::int64_t last_turn_ns_ = INT64_MIN;
  std::deque<Held> held_;  // in the order of their turns; the net ignores responses to closed connections
  ring::DeadlineTimer timer_;
};

}  // namespace hayward::driver
