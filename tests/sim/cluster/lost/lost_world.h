// Simulates controllers that start on empty or old disks while their brokers keep the newer records. The cluster first
// lives for a while, and images of its disks are taken. Then any voters are emptied or put back to any image, and any
// restarts follow. The rules are G1 to G3 of docs/internals/invariants.md. All settings have their defaults.
// Owner: cluster_test.cc and the program hayward-sim.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/lost/java_observer.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/story.h"

namespace hayward::sim {

class LostWorld final : private MachineWatch {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool tell = false;
  };
  explicit LostWorld(const Options& options);
  LostWorld(const LostWorld&) = delete;
  LostWorld& operator=(const LostWorld&) = delete;
  ~LostWorld() = default;

  // Returns the first violation, or nullopt.
  std::optional<std::string> run();
  Tally tally() const { return story_.tally(); }
  std::int64_t simulated_ns() const { return clock_.now_ns(); }
  std::uint64_t events() const { return events_; }

 private:
  // Defined in lost_world.cc:
  void build();
  void format(Machine& voter);
  void live();
  void lose_disks();
  void keep_only_the_newest_disk();
  void start_in_any_order(std::int64_t longest_gap_ms);
  void restart_something();
  void run_for(std::int64_t length_ms);
  void step(std::int64_t until_ns);
  std::int64_t pick(std::int64_t low, std::int64_t high);  // both limits are included
  Machine* active_controller() const;

  // Defined in lost_rules.cc:
  void recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) override;
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override;
  void line(Machine& machine, core::LogLevel level, const std::string& said) override;
  void arrived(Machine& /*machine*/, const core::Request& /*request*/) override {}
  void before(Machine& /*machine*/, const core::Event& /*event*/) override {}
  void handled(Machine& /*machine*/, std::uint16_t /*shard*/, const core::Request& /*request*/) override {}
  void expired(Machine& /*machine*/, const core::BrokerIncarnation& /*broker*/) override {}
  bool continues(Host controller, const History& copy) const;
  void judge_harm(const JavaObserver& broker, Host controller, JavaObserver::Harm harm);
  std::optional<std::string> why_nobody_can_know(const JavaObserver& broker, Host controller,
                                                 JavaObserver::Harm harm) const;
  void check_alarm();
  void check_that_brokers_follow();
  void report(const std::string& violation);

  Prng prng_;
  SimClock clock_;
  SimNetwork network_;
  SimDisk no_disk_{1};
  Story story_;
  bool dynamic_ = false;
  std::vector<std::unique_ptr<Machine>> voters_;
  std::vector<std::unique_ptr<JavaObserver>> brokers_;
  std::map<Host, History> logs_;
  std::vector<std::vector<SimDisk>> images_;  // by time, and then by voter
  bool has_lost_disks_ = false;
  std::set<NodeId> were_stopped_;  // brokers, since the loss
  std::optional<std::string> violation_;
  std::uint64_t events_ = 0;
};

// For the reports of the simulator.
std::string lost_disks_table(const Tally& tally);
std::uint64_t lost_disks_in(const Tally& tally);
std::vector<std::string> cases_that_never_occurred(const Tally& tally);

}  // namespace hayward::sim
