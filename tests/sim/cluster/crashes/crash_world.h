// Simulates three voters with the default timeouts in a network like that of Kubernetes, where addresses change and
// fall silent. Each episode first disturbs the cluster in a way that must fence no living broker (invariant L13). Then
// it crashes some brokers, and each must be fenced early exactly if nothing speaks against it (L12 and L14).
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

namespace hayward::sim {

class CrashWorld final : public SimCluster {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool tell = false;  // print the events of the simulation
  };
  explicit CrashWorld(const Options& options);

  // Runs the simulation. Returns the first violation, or nullopt.
  std::optional<std::string> run();

 private:
  enum class Death : std::uint8_t { process, process_and_address, with_the_leader, machine };
  enum class Expected : std::uint8_t { early, lease, either };
  static constexpr std::int64_t session_ms = 9000;

  bool has_failed() const override { return judge_.violation().has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;
  void broker_ran(BrokerHost& host) override;
  void set_up();
  void create_topic(std::size_t number);
  void switch_to(core::CrashDetection mode);
  void tell_leader(const Buffer& frame);
  void check_fences();
  // Runs until `why_not` returns nullopt. If that takes longer than `limit_ms`, reports its last result.
  void run_until(std::int64_t limit_ms, const std::function<std::optional<std::string>()>& why_not);
  std::optional<std::string> why_not_whole() const;
  void happens(std::string_view what);
  BrokerHost& any_living_broker() { return *brokers_[1 + prng_.below(brokers_.size() - 1)]; }

  // Defined in crash_episodes.cc:
  void disturb();
  void roll_controllers();
  void roll_without_watch_connections();
  void lose_machine_of_leader();
  void change_beside_late_broker();
  void end_broker_near_failover();
  void keep_from_controllers(const BrokerHost& broker);
  void restart_leader();
  void wait_until_probes_count();
  void expect_fence(NodeId broker, std::int64_t by_ns, std::string_view violation);
  void reboot_broker();
  void restart_proxy();
  void give_new_address(const Machine& controller);
  void crash_brokers();
  Death kill_voter_beside(const BrokerHost& victim);
  void kill(const std::vector<BrokerHost*>& victims, Death death);
  Expected expectation(NodeId victim, Death death);
  void check_verdict(NodeId victim, Expected expected, std::int64_t limit_ms, std::int64_t killed_ns);

  Judge judge_;
  const bool unclean_by_default_;
  const bool has_combined_nodes_;  // three brokers have the ids of the voters
  core::CrashDetection mode_ = core::CrashDetection::refused;
  std::unique_ptr<SimPort> user_port_;
  Connections users_;
  Connections::Number requests_ = 0;
  std::map<TopicId, bool> allows_unclean_;
  std::set<NodeId> may_be_fenced_;  // the first broker is always among them: it retires, and so is out of sync
  std::set<NodeId> unfenced_;
  std::map<NodeId, std::pair<Judge::Verdict, std::int64_t>> verdicts_;  // of the present episode, with their times
  Epoch last_epoch_{-1};
  std::int64_t failover_ns_ = 0;  // of the first commit in that epoch
  std::int64_t calm_ns_ = 0;      // when all brokers know the addresses of all controllers again
};

// What should have occurred in a longer run, but did not.
std::vector<std::string> crash_cases_that_never_occurred(const Tally& tally);
std::uint64_t crashes_in(const Tally& tally);

}  // namespace hayward::sim
