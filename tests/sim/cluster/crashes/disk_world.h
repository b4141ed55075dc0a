// Simulates brokers that return with new, missing or copied disks, while the voters restart and write snapshots. No
// empty replica may lead while another one has its records, and no partition may wait without that reason (invariant
// C29).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/judge.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/cluster/work/fresh_replay.h"

namespace hayward::sim {

class DiskWorld final : public SimCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool tell = false;  // print the events of the simulation
  };
  explicit DiskWorld(const Options& options);

  // Runs the simulation. Returns the first violation, or nullopt.
  std::optional<std::string> run();

 private:
  enum class Fate : std::uint8_t { kept, emptied, copied_cleanly, copied_after_crash };
  struct Replica {
    DirectoryId directory;
    Fate fate = Fate::kept;  // in the present episode
    // Its new directory was stored while the partition had a leader, so the metadata does not show the loss.
    bool is_unmarked = false;
  };
  struct Disks {
    std::map<PartitionKey, Replica> replicas;
    std::set<PartitionKey> unreported;
    std::int64_t reports_from_ns = 0;
  };

  bool has_failed() const override { return judge_.violation().has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void broker_ran(BrokerHost& host) override;
  void set_up();
  void run_episode();
  void ask_for_unclean_elections();
  bool change_disks(BrokerHost& host, bool was_clean);
  void start_once_without_disks(BrokerHost& host);
  void restart_voters();
  void run_until(std::string_view what, const std::function<bool()>& is_reached);
  void pass(std::int64_t length_ms);
  std::optional<BrokerEpoch> epoch_for_report(const ModelBroker& broker) const;
  void report_directories(const BrokerHost& host);
  void ask_leader(const Buffer& frame, std::function<void(Bytes response)> answered = {});
  bool is_registered_process(NodeId id) const;
  bool all_are_back() const;
  bool is_whole() const;
  std::size_t count(const PartitionKey& key, Fate fate) const;
  std::string describe_replicas(const PartitionKey& key, const core::Partition& partition) const;
  void follow_replicas(const PartitionKey& key, const core::Partition& before, const core::Partition& after);
  void check_change(const PartitionKey& key, const core::Partition* before, const core::Partition& after);
  void check_offline_partitions();

  Judge judge_;
  FreshReplay fresh_;
  std::unique_ptr<SimPort> user_port_;
  Connections users_;
  std::vector<std::function<void(Bytes response)>> requests_;  // by the number of their connection
  std::map<NodeId, Disks> disks_;
  Epoch first_epoch_{-1};  // of the present episode
  bool operator_elects_ = false;
};

// What should have occurred in a longer run, but did not.
std::vector<std::string> disk_cases_that_never_occurred(const Tally& tally);
std::uint64_t changed_disks_in(const Tally& tally);

}  // namespace hayward::sim
