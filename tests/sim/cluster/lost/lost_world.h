// Simulates controllers that start on empty or old disks while their brokers keep the newer records. The cluster first
// lives for a while, and images of its disks are taken. Then any voters are emptied or put back to any image, and any
// restarts follow. The rules are G1 to G3 of docs/internals/invariants.md. All settings have their defaults.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/lost/java_observer.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace hayward::sim {

class LostWorld final : public SimCluster, private MachineWatch {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool tell = false;
  };
  explicit LostWorld(const Options& options);

  // Returns the first violation, or nullopt.
  std::optional<std::string> run();

 private:
  // Defined in lost_world.cc:
  void build();
  void format(Machine& voter);
  void live();
  void lose_disks();
  void keep_only_the_newest_disk();
  void start_in_any_order(std::int64_t longest_gap_ms);
  void restart_something();
  bool has_failed() const override { return violation_.has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;

  // Defined in lost_rules.cc:
  void recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) override;
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override;
  void line(Machine& machine, core::LogLevel level, const std::string& said) override;
  bool continues(Host controller, const History& copy) const;
  void judge_harm(const JavaObserver& broker, Host controller, JavaObserver::Harm harm);
  std::optional<std::string> why_nobody_can_know(const JavaObserver& broker, Host controller,
                                                 JavaObserver::Harm harm) const;
  void check_alarm();
  void check_that_brokers_follow();
  void report(const std::string& violation);

  bool dynamic_ = false;
  std::vector<std::unique_ptr<JavaObserver>> observers_;  // the brokers of this world
  std::map<Host, History> logs_;
  std::vector<std::vector<SimDisk>> images_;  // by time, and then by voter
  bool has_lost_disks_ = false;
  std::int64_t alarm_may_last_until_ns_ = 0;  // about a broker that has stopped after a harm
  std::set<NodeId> were_stopped_;             // brokers, since the loss
  std::optional<std::string> violation_;
};

// For the reports of the simulator.
std::string lost_disks_table(const Tally& tally);
std::uint64_t lost_disks_in(const Tally& tally);
std::vector<std::string> cases_that_never_occurred(const Tally& tally);

}  // namespace hayward::sim
