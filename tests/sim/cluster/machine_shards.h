// The shards 1, 2, ... of a simulated controller: the same objects as in tools/server/run/shard_threads.cc. They have
// no threads. Each runs an iteration of its loop when it is due, and wakes other shards after a random delay. Owner:
// Machine.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/host/driver/broker_shard.h"
#include "engine/host/driver/shard_set.h"
#include "net/inbound/server.h"
#include "tests/sim/cluster/loop_pauses.h"
#include "tests/sim/ring/sim_port.h"

namespace hayward::sim {

// The time until the next iteration of a loop that has more work to do.
inline constexpr std::int64_t next_iteration_ns = 1000;

class MachineShards {
 public:
  struct Events {
    std::function<void(std::uint16_t shard)> iteration_begins;
    std::function<void(std::uint16_t shard)> iteration_ended;
    std::function<void(const core::Request& request)> arrived;
    // A shard begins to handle a request of one of its connections.
    std::function<void(std::uint16_t shard, const core::Request& request)> handled;
    // A shard has reported to the controller that the lease of this broker has expired.
    std::function<void(const core::BrokerIncarnation& broker)> expired;
  };
  // `controller` is the port of shard 0.
  MachineShards(SimClock& clock, SimNetwork& network, SimDisk& disk, Host host, const driver::Settings& settings,
                SimPort& controller, Prng& prng, const driver::LogLine& log_line, Events events);

  driver::ShardSet& set() { return *set_; }
  // Moves the socket of a handed-over connection to the port of its new shard.
  void move_socket(SimPort& from, driver::Handover& handover);

  std::int64_t next_due_ns() const;
  // Runs the shards whose next iteration is due.
  void run();
  void pause(std::uint16_t shard, std::int64_t until_ns) {
    shards_[shard - 1u]->pauses.pause(clock_.now_ns(), until_ns);
  }
  // How long the shard was paused in total. Short pauses do not count, because they do not extend the leases.
  std::int64_t paused_ns(std::uint16_t shard) const { return shards_[shard - 1u]->pauses.total_ns(clock_.now_ns()); }
  SimPort& port(std::uint16_t shard) { return shards_[shard - 1u]->port; }
  const driver::BrokerShard& at(std::uint16_t shard) const { return *shards_[shard - 1u]->leases; }
  const net::Server& net(std::uint16_t shard) const { return *shards_[shard - 1u]->net; }
  std::uint64_t full_mailboxes() const { return full_mailboxes_; }

 private:
  struct Shard {
    Shard(SimClock& clock, SimDisk& disk, Prng& prng, const SimFaults& faults)
        : port(clock, disk, prng.next(), faults), mailbox_places(std::size_t{1} << prng.below(9)) {}
    SimPort port;
    const std::size_t mailbox_places;
    driver::ShardLink link{mailbox_places};
    std::unique_ptr<driver::BrokerShard> leases;
    std::unique_ptr<net::Server> net;
    LoopPauses pauses;
    std::int64_t wake_ns = SimPort::never;
    std::int64_t again_ns = SimPort::never;  // when the next iteration is due even without any input
    // The leases that expired most recently, each with the time of its last heartbeat.
    std::vector<std::pair<core::BrokerIncarnation, MonoTime>> expired;
  };
  std::int64_t due_ns(const Shard& shard) const;
  void run(Shard& shard);
  void report_expired(Shard& shard);
  void wake(std::int64_t& at_ns);

  SimClock& clock_;
  Prng prng_;
  const std::int64_t session_ns_;
  SimPort& controller_;
  Events events_;
  std::int64_t wake_controller_ns_ = SimPort::never;
  driver::SharedLogEnd log_end_{0};
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<driver::ShardSet> set_;
  std::uint64_t full_mailboxes_ = 0;
};

}  // namespace hayward::sim
