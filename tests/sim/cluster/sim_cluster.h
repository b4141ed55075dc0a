// The simulated cluster on which all worlds are built. It has the clock and the network, builds the machines of
// controllers and brokers, and runs whichever process or planned action is due first. A world derives from it, and adds
// its settings, its faults and a judge.
//
// The seed decides everything. So a new random number in this class changes the story of each seed in each world, and
// the seeds in mutants.h must then be refreshed.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/broker_host.h"
#include "tests/sim/cluster/machine.h"
#include "tests/sim/cluster/names.h"
#include "tests/sim/cluster/story.h"

namespace hayward::sim {

inline constexpr std::string_view sim_cluster_id = "kVZkUoYoQ2q1n0xq1m0Pxw";

std::vector<Id> ids_up_to(int count);
core::Endpoint endpoint_of(Id id);
// The voters as a dynamic quorum stores them, with their directory ids.
std::vector<core::Voter> voter_set(const std::vector<Id>& ids);

// The default settings of a controller. `quorum` has the static voters, or the bootstrap servers of a dynamic quorum.
core::NodeConfig controller_config(Id id, const std::vector<Id>& quorum, bool dynamic,
                                   std::int16_t metadata_version = 33);
// Lets a new cluster start with this level of a feature.
void bootstrap_feature(core::NodeConfig& config, std::string_view feature, std::int16_t level);
// The default settings of the broker with the id 100 + `number`.
ModelBroker::Options broker_options(int number);

class SimCluster {
 public:
  SimCluster(const SimCluster&) = delete;
  SimCluster& operator=(const SimCluster&) = delete;

  Tally tally() const { return story_.tally(); }
  std::int64_t simulated_ns() const { return clock_.now_ns(); }
  // The number of steps of the simulation: loop iterations of processes, and planned actions.
  std::uint64_t events() const { return events_; }
  // A hash of all input of the controllers, with its times. Two runs with the same options have the same hash.
  std::uint64_t trace_hash() const;

  // Returns null if there is none. If several believe that they are active, returns the one with the highest epoch.
  Machine* active_controller() const;
  Machine& any_machine() { return *machines_[prng_.below(machines_.size())]; }
  std::int64_t pick(std::int64_t low, std::int64_t high);  // both limits are included
  void plan(std::int64_t after_ms, std::function<void()> action);

 protected:
  SimCluster(std::uint64_t seed, bool tell);
  virtual ~SimCluster() = default;

  // Whether the world has found a violation.
  virtual bool has_failed() const = 0;
  // The loop of a controller has ended. Unless the world fails now, it must call Machine::end().
  virtual void controller_ended(Machine& machine, Machine::Outcome outcome) = 0;
  // A broker has run one iteration of its loop.
  virtual void broker_ran(BrokerHost& /*host*/) {}

  // These two add a machine to `machines_` or `brokers_`, but do not start its process. A broker knows only the
  // controllers that were added before it.
  Machine& add_controller(core::NodeConfig config, MachineWatch& watch, std::uint16_t shards = 1,
                          log::LogOptions logs = {});
  BrokerHost& add_broker(int number, ModelBroker::Options options);
  // These two build a machine that the world keeps apart from the others. It needs add_process().
  std::unique_ptr<Machine> make_controller(core::NodeConfig config, MachineWatch& watch, std::uint16_t shards,
                                           log::LogOptions logs = {});
  std::unique_ptr<BrokerHost> make_broker(int number, ModelBroker::Options options);
  // Builds the port of a client on this host. It needs add_process(), too.
  std::unique_ptr<SimPort> make_client_port(Host host);
  std::vector<Host> controller_hosts() const;
  // Whether one of `brokers_` runs as this incarnation, and its port has never looked like that of a dead process.
  bool broker_has_looked_alive(const core::BrokerIncarnation& broker) const;
  // Cuts or heals all links between this host and the controllers and brokers.
  void set_plugged(Host host, bool is_plugged);
  // A firewall resets the connections between a broker and the controllers, and refuses new ones for this time.
  void reset_and_refuse(const BrokerHost& broker, std::int64_t length_ms);
  // For this time, the broker's new connections to the controller go to an address that does not answer.
  void keep_stale_address(const BrokerHost& broker, const Machine& controller, std::int64_t length_ms);

  // From now on, the process runs whenever it is due. The pointer must stay at its place, but may be null at times.
  // Processes that are due at the same time run in the order in which they were added.
  template <class Kind>
  void add_process(const std::unique_ptr<Kind>& process) {
    processes_.push_back({[&process] { return process ? process->next_due_ns() : SimPort::never; },
                          [this, &process] { run_process(*process); }});
  }

  // Runs the process or the planned action that is due first. The clock does not go beyond `until_ns`.
  void step(std::int64_t until_ns);
  // Ends early if the world fails.
  void run_for(std::int64_t length_ms);
  // Each fault plans its repair, so this ends all faults.
  void run_plan_now();

  Prng prng_;
  SimClock clock_;
  SimNetwork network_;
  SimDisk no_disk_{1};  // brokers and clients use no disk, but their ports need one
  Story story_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<BrokerHost>> brokers_;
  std::multimap<std::int64_t, std::function<void()>> plan_;  // by time in ns

 private:
  struct Process {
    std::function<std::int64_t()> next_due_ns;
    std::function<void()> run;
  };
  void run_process(Machine& machine);
  void run_process(BrokerHost& host);
  void run_process(SimPort& port) { port.run_once(false); }
  void run_process(auto& client) { client.run(); }

  std::deque<Process> processes_;
  std::uint64_t events_ = 0;
};

}  // namespace hayward::sim
