// A simulated scenario: a controller, several model brokers, and an operator who creates topics. A seed decides when
// processes pause or crash, disks become slow, brokers fall silent, or a second process uses the id of a running
// broker. At the end all faults stop, and the cluster must become healthy.
// Owner: broker_life_test.cc.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <vector>

#include "engine/core/image/invariants.h"
#include "tests/sim/brokers/lease_oracle.h"
#include "tests/sim/brokers/model_broker.h"
#include "tests/sim/core/sim_controller.h"

namespace hayward::sim {

// Counts what happened in the simulation. In a long run each of these must occur.
struct EventCounts {
  std::uint64_t events = 0;
  std::uint64_t pauses = 0;
  std::uint64_t crashes = 0;
  std::uint64_t slow_disks = 0;
  std::uint64_t busy_times = 0;
  std::uint64_t silences = 0;
  std::uint64_t kills = 0;
  std::uint64_t shutdowns = 0;              // controlled shutdowns that began
  std::uint64_t granted_shutdowns = 0;      // controlled shutdowns that were granted
  std::uint64_t quick_restarts = 0;         // new processes that registered before the old session would have ended
  std::uint64_t duplicate_ids = 0;          // second processes with the id of a running broker
  std::uint64_t refused_duplicate_ids = 0;  // refused because another process uses the broker id (error 101)
  std::uint64_t expiries = 0;
  std::uint64_t fenced_in_slices = 0;  // expired leases whose broker was fenced in more than one event
  std::uint64_t detected_pauses = 0;
  std::uint64_t ignored = 0;
  std::uint64_t unknown_epochs = 0;
  std::uint64_t at_other_shard = 0;     // heartbeats that arrived at a shard which does not own the lease
  std::uint64_t fetches_by_shards = 0;  // fetches that a shard answered without the controller
  std::uint64_t shard_pauses = 0;
  std::uint64_t partitions = 0;
  std::uint64_t records = 0;
  void add(const EventCounts& other);
};

class BrokerLife {
 public:
  struct Options {
    std::uint64_t seed = 1;
    int brokers = 5;
    std::int64_t faults_ms = 120'000;
    std::int64_t session_ms = 9000;
    std::int64_t heartbeat_ms = 2000;
    bool elr = false;
    std::int64_t topic_partitions = 4;  // the maximum for each created topic
    std::size_t partitions_per_slice = 500;
    // Each check reads the whole image, so a simulation with many partitions should check less often.
    std::uint64_t events_between_checks = 1;
    std::uint16_t shards = 1;
  };
  explicit BrokerLife(const Options& options);

  // Runs the simulation. Returns the first broken rule; nullopt if all rules held and the cluster was healthy in the
  // end.
  std::optional<std::string> run();
  std::uint64_t trace_hash() { return controller_.trace().value(); }
  const EventCounts& counts() const { return counts_; }

 private:
  static constexpr std::int64_t ms = 1'000'000;
  static constexpr std::string_view cluster_id = "kVZkUoYoQ2q1n0xq1m0Pxw";

  struct Delivery {
    std::int64_t at_ns;
    std::uint64_t order;  // deliveries with the same time are sorted by this number
    bool to_controller;
    core::ConnectionId connection;
    std::optional<Buffer> frame;  // nullopt if the connection has closed
    bool operator<(const Delivery& other) const {
      return at_ns != other.at_ns ? at_ns > other.at_ns : order > other.order;
    }
  };
  // The broker's (or operator's) end of a connection.
  struct Peer {
    std::size_t process = 0;  // index into processes_, or operator_process
    Channel channel = Channel::heartbeat;
    std::uint32_t connection = 0;
    std::optional<LeaseOracle::Heartbeat> heartbeat;  // the heartbeat that has no response yet
  };
  static constexpr std::size_t operator_process = SIZE_MAX;

  core::NodeConfig node_config() const;
  Watch watch();
  std::int64_t next_ns() const;
  void advance();
  void start_controller();
  void run_controller();
  void run_brokers();
  void deliver();
  void send(bool to_controller, core::ConnectionId connection, std::optional<Buffer> frame);
  core::ConnectionId connection_of(std::size_t process, Channel channel, std::uint32_t number);
  void close_all_connections();

  void fault();
  void fault_controller(std::uint64_t kind);
  void fault_broker(std::uint64_t kind);
  void create_topic();
  void restart_brokers();
  void heal();
  std::optional<std::string> check_healed() const;
  std::optional<std::string> first_violation() const;
  void on_event_handled(const core::Event& event, const core::Effects& effects);
  void on_arrival(std::uint16_t shard, const core::Request& request);
  void on_reply(core::ConnectionId connection, Bytes frame);
  ModelBroker& add_process(std::int32_t id);
  std::int64_t now_ms() const { return now_ns_ / 1'000'000; }
  std::int64_t pick(std::int64_t low, std::int64_t high);  // both limits included

  Options options_;
  Prng prng_;
  std::int64_t now_ns_ = 1'000'000'000;
  LeaseOracle oracle_;
  core::InvariantHistory history_;
  SimController controller_;
  // First the regular brokers, then the processes with duplicate ids.
  std::vector<std::unique_ptr<ModelBroker>> processes_;
  std::map<std::size_t, std::int64_t> restarts_ns_;  // when stopped processes start again
  std::set<std::size_t> refused_;                    // processes whose duplicate id was refused
  std::priority_queue<Delivery> network_;
  std::uint64_t next_order_ = 0;
  std::map<core::ConnectionId, Peer> peers_;
  std::map<std::tuple<std::size_t, Channel, std::uint32_t>, core::ConnectionId> connections_;
  std::uint32_t next_slot_ = 0;
  std::int64_t paused_until_ns_ = 0;
  std::int64_t restart_controller_ns_ = INT64_MAX;
  std::int64_t normal_disk_ns_ = INT64_MAX;
  std::int64_t next_fault_ns_ = 0;
  std::uint64_t topics_ = 0;
  Offset committed_{0};
  bool healing_ = false;
  std::optional<std::string> violation_;
  EventCounts counts_;
};

}  // namespace hayward::sim
