// Simulates an operator who follows the manual: migrations in both directions, changes of the voters, replaced disks,
// recoveries and new clusters, in any order. Meanwhile links fail and processes pause. Some clusters have snapshots or
// high epochs, some brokers send no high watermark, and Java's leaders give brokers uncommitted records. No procedure
// loses a committed record, so no guard may stand in the way: the rules are G4 and G5 of docs/internals/invariants.md.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/lost/java_observer.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace hayward::sim {

class ProcedureWorld final : public SimCluster, private MachineWatch {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool tell = false;
  };
  explicit ProcedureWorld(const Options& options);

  // Returns the first violation, or nullopt.
  std::optional<std::string> run();

  struct Procedure {
    std::string_view name;
    // Returns false if the procedure does not apply to this cluster.
    bool (ProcedureWorld::*follow)();
  };
  static std::span<const Procedure> procedures();

 private:
  // Defined in procedure_world.cc:
  void build();
  void replace_broker(std::size_t index);
  void disturb();
  void cause_a_fault();
  void start(Machine& controller);
  void stop(Machine& controller);
  void stop_all();
  Machine& leader_or_any();
  void format(Machine& controller, bool with_voters);
  void set_voter(const Machine& controller, DirectoryId directory, bool is_voter);
  bool has_failed() const override { return violation_.has_value(); }
  void controller_ended(Machine& machine, Machine::Outcome outcome) override;

  // Defined in procedures.cc:
  void found_cluster();
  bool change_program();
  bool restart_a_voter();
  bool remove_and_add();
  bool replace_a_disk();
  bool recover();
  bool run_a_stray();
  bool begin_anew();

  // Defined in procedure_rules.cc:
  void recovered(Machine& machine, const core::LogState& state, const std::vector<Buffer>& batches) override;
  void after(Machine& machine, const core::Event* event, const core::Effects& effects) override;
  void line(Machine& machine, core::LogLevel level, const std::string& said) override;
  bool continues(Host controller, const History& copy) const;
  History uncommitted_tail(Host controller, const History& copy);
  core::Report report_of(const Machine& controller) const;
  // Empty if there is a leader, all running nodes have the records below `end`, and there is no alarm.
  std::string what_is_amiss(Offset end) const;
  // Waits until `obstacle` returns an empty text.
  void await(const std::function<std::string()>& obstacle);
  // Ends all faults, and waits until a new record has reached all nodes.
  void settle();
  Offset committed_end() const { return committed_.empty() ? Offset{0} : committed_.back().end; }
  void report(const std::string& violation);

  bool dynamic_ = false;
  std::vector<std::unique_ptr<JavaObserver>> observers_;  // the brokers of this world
  std::unique_ptr<Machine> stray_;
  std::unique_ptr<SimPort> operator_port_;
  std::unique_ptr<Connections> operator_;
  std::uint64_t directories_ = 0;  // how many were formatted

  std::map<Host, std::map<Offset, BatchMark>> logs_;  // the batches that each process has loaded or appended, by end
  History committed_;
  bool brokers_are_foreign_ = false;  // they belong to an earlier cluster with the same id
  std::optional<std::string> violation_;
};

// For the reports of the simulator.
std::uint64_t procedures_in(const Tally& tally);
std::vector<std::string> procedures_that_never_occurred(const Tally& tally);

}  // namespace hayward::sim
