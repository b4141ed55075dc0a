// A simulated scenario: a controller, several model brokers, and an operator who creates topics. A seed decides when
// processes pause or crash, disks become slow, brokers fall silent, or a second process uses the id of a running
// broker. At the end all faults stop, and the cluster must become healthy.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "tests/sim/broker_life/lease_judge.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace hayward::sim {

class BrokerLife final : public SimCluster {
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
    bool tell = false;  // print the events of the simulation
  };
  explicit BrokerLife(const Options& options);

  // Runs the simulation. Returns the first broken rule; nullopt if all rules held and the cluster was healthy in the
  // end.
  std::optional<std::string> run();

 private:
  bool has_failed() const override { return judge_.violation().has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void broker_ran(BrokerHost& host) override;
  void start_controller();
  // Adds a machine for the broker with this number, even if another machine already has that broker.
  BrokerHost& add_broker_process(int number);
  void restart(BrokerHost& host, std::int64_t after_ms);

  void happens(const std::string& what);
  void fault();
  void fault_controller(std::uint64_t kind);
  void fault_broker(std::uint64_t kind);
  void set_disk(const SimFaults& faults);
  void create_topic();
  void heal();
  std::optional<std::string> check_healed() const;
  std::int64_t now_ms() const { return clock_.now_ns() / ms; }

  const Options options_;
  LeaseJudge judge_;
  Machine& controller_;
  SimFaults disk_faults_;  // a slow disk stays slow when the controller restarts
  std::unique_ptr<SimPort> operator_port_;
  Connections operator_;
  std::set<const BrokerHost*> twins_;  // the processes with duplicate ids; they come last in `brokers_`
  std::uint64_t topics_ = 0;
  bool healing_ = false;
};

}  // namespace hayward::sim
