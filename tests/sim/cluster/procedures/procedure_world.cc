// See procedure_world.h. This file builds the cluster, and has the faults and the operator's single steps.
#include "tests/sim/cluster/procedures/procedure_world.h"

#include <algorithm>
#include <utility>

#include "engine/core/node/report.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "tests/sim/brokers/frames.h"

namespace hayward::sim {
namespace {

constexpr Id stray_id = 9;
constexpr Host host_of_operator = 40;

}  // namespace

ProcedureWorld::ProcedureWorld(const Options& options) : SimCluster(options.seed, options.tell) { build(); }

void ProcedureWorld::build() {
  const std::vector<Id> all = ids_up_to(prng_.chance(1, 5) ? 5 : 3);
  dynamic_ = prng_.chance(1, 2);
  const bool has_bootstrap_servers = dynamic_ || prng_.chance(1, 2);
  const bool has_snapshots = prng_.chance(1, 3);
  const auto shards = static_cast<std::uint16_t>(pick(1, 2));
  for (const Id id : all) {
    core::NodeConfig config = controller_config(id, all, dynamic_);
    if (has_bootstrap_servers) {
      config.bootstrap_servers = controller_config(id, all, true).bootstrap_servers;
      config.bootstrap_servers.push_back(endpoint_of(stray_id));
    }
    log::LogOptions logs;
    if (has_snapshots) {
      config.snapshot_bytes = 2000;
      logs.segment_bytes = 2000;
      logs.retention_bytes = 3000;
      logs.clean_interval_ms = 3000;
    }
    add_controller(std::move(config), *this, shards, logs);
  }
  if (has_bootstrap_servers) stray_ = make_controller(controller_config(stray_id, {}, true), unwatched, 1);
  add_process(stray_);
  observers_.resize(static_cast<std::size_t>(pick(1, 3)));
  for (std::size_t i = 0; i < observers_.size(); ++i) {
    replace_broker(i);
    add_process(observers_[i]);
  }
  operator_port_ = make_client_port(host_of_operator);
  add_process(operator_port_);
  operator_ = std::make_unique<Connections>(*operator_port_, controller_hosts(), prng_.next(),
                                            Connections::Events{.received = [](auto, Bytes) {}, .ended = [](auto) {}});
  story_.tell(std::to_string(all.size()) + (dynamic_ ? " dynamic" : " static") + " voters" +
              (has_bootstrap_servers ? ", bootstrap servers" : "") + (has_snapshots ? ", snapshots" : ""));
}

// The new broker has an empty disk, and does not run yet.
void ProcedureWorld::replace_broker(std::size_t index) {
  if (observers_[index]) observers_[index]->kill();
  JavaObserver::Options broker{
      .id = NodeId{21 + static_cast<std::int32_t>(index)},
      .cluster_id = std::string(sim_cluster_id),
      .controllers = controller_hosts(),
      .sends_high_watermark = prng_.chance(1, 2),
      .continues = [this](Host controller, const History& copy) { return continues(controller, copy); },
      .harmed =
          [this](JavaObserver& who, Host controller, auto harm) {
            if (!brokers_are_foreign_) report("G5: " + who.describe(harm, controller));
          },
      .committed = &committed_,
      .uncommitted = [this](Host controller, const History& copy) { return uncommitted_tail(controller, copy); }};
  observers_[index] = std::make_unique<JavaObserver>(clock_, network_, no_disk_, std::move(broker), prng_.next());
}

std::optional<std::string> ProcedureWorld::run() {
  for (const auto& broker : observers_) broker->start();
  found_cluster();
  for (std::int64_t left = pick(1, 6); left > 0 && !violation_;) {
    const Procedure& procedure = procedures()[prng_.below(procedures().size())];
    story_.tell("PROCEDURE: " + std::string(procedure.name));
    if (!(this->*procedure.follow)()) continue;
    story_.count(procedure.name);
    --left;
  }
  settle();
  return violation_;
}

// --- faults

void ProcedureWorld::disturb() {
  for (std::int64_t left = pick(0, 3); left > 0; --left) plan(pick(0, 5000), [this] { cause_a_fault(); });
  run_for(pick(0, 3000));
}

void ProcedureWorld::cause_a_fault() {
  Machine& voter = leader_or_any();
  const auto host = static_cast<Host>(voter.id());
  const auto other = static_cast<Host>(any_machine().id());
  const std::int64_t length_ms = pick(100, 6000);
  const std::string for_a_while = " for " + std::to_string(length_ms) + " ms";
  const std::size_t broker = prng_.below(observers_.size());
  switch (pick(0, 4)) {
    case 0:
      story_.tell("FAULT: " + text(voter.id()) + " is cut off from the other controllers" + for_a_while);
      set_plugged(host, false);
      return plan(length_ms, [this, host] { set_plugged(host, true); });
    case 1:
      story_.tell("FAULT: " + text(voter.id()) + " cannot send to " + text(static_cast<Id>(other)) + for_a_while);
      network_.cut(host, other);
      return plan(length_ms, [this, host, other] { network_.heal(host, other); });
    case 2:
      story_.tell("FAULT: " + text(static_cast<Id>(other)) + " has an old address of " + text(voter.id()) +
                  for_a_while);
      network_.reset(other, host);
      network_.misdirect(other, host);
      return plan(length_ms, [this, host, other] { network_.redirect(other, host); });
    case 3:
      story_.tell("FAULT: " + text(voter.id()) + " pauses" + for_a_while);
      if (voter.serves()) voter.pause_until(clock_.now_ns() + length_ms * ms);
      return;
    default:
      story_.tell("FAULT: broker " + std::to_string(observers_[broker]->id().value) + " is down" + for_a_while);
      observers_[broker]->kill();
      return plan(length_ms, [this, broker] { observers_[broker]->start(); });
  }
}

// --- single steps

void ProcedureWorld::start(Machine& controller) {
  story_.tell(text(controller.id()) + " starts as " + (controller.is_java ? "Java" : "Hayward"));
  controller.settings().fast_failover = !controller.is_java;
  controller.start({});
}

void ProcedureWorld::stop(Machine& controller) {
  if (!controller.exists()) return;
  const bool is_orderly = controller.serves() && prng_.chance(1, 2);
  story_.tell(text(controller.id()) + (is_orderly ? " stops" : " is killed"));
  if (is_orderly) controller.stop();
  for (int waited = 0; is_orderly && controller.exists() && waited < 3000; ++waited) run_for(10);
  if (controller.exists()) controller.end(prng_.chance(1, 4) ? Machine::Loss::power : Machine::Loss::process);
}

// A fault that has not begun yet would outlast the others, so the plan runs until it is empty.
void ProcedureWorld::stop_all() {
  for (const auto& controller : machines_) stop(*controller);
  while (!plan_.empty()) run_plan_now();
}

Machine& ProcedureWorld::leader_or_any() {
  Machine& any = any_machine();
  const NodeId leader = any.serves() && prng_.chance(2, 3) ? any.node().view().leader : no_node;
  const auto found = std::ranges::find(machines_, leader.value, &Machine::id);
  return found != machines_.end() ? **found : any;
}

void ProcedureWorld::format(Machine& controller, bool with_voters) {
  controller.empty_disk();
  controller.set_directory_id(with_voters ? directory_of(controller.id()) : DirectoryId{Uuid{0xd2, ++directories_}});
  if (dynamic_ && with_voters) controller.format(voter_set(ids_up_to(static_cast<int>(machines_.size()))));
}

// Repeats the request until the change is committed, as the operator would.
void ProcedureWorld::set_voter(const Machine& controller, DirectoryId directory, bool is_voter) {
  story_.tell(text(controller.id()) + (is_voter ? " is added" : " is removed"));
  Arena arena;
  messages::AddRaftVoterRequest add;
  messages::RemoveRaftVoterRequest remove;
  add.cluster_id = remove.cluster_id = std::nullopt;
  add.voter_id = remove.voter_id = controller.config().node_id;
  add.voter_directory_id = remove.voter_directory_id = directory;
  add.timeout_ms = 2000;
  const core::Endpoint& endpoint = controller.config().advertised.front();
  add.listeners.push_back(arena, {endpoint.listener, endpoint.host, endpoint.port});
  const Buffer frame = is_voter ? request_frame(add, add.max_version, 1) : request_frame(remove, remove.max_version, 1);
  await([&]() -> std::string {
    const Machine* leader = active_controller();
    if (leader == nullptr) return "there is no leader";
    const core::Report status = report_of(*leader);
    const bool is_listed = std::ranges::count(status.voters, add.voter_id, &core::Report::Voter::id) > 0;
    if (is_listed == is_voter && !status.voter_change_pending) return "";
    operator_->close(1);
    operator_->send(1, frame, static_cast<Host>(leader->id()));
    return "the voters do not change";
  });
  operator_->close(1);
}

void ProcedureWorld::controller_ended(Machine& machine, Machine::Outcome outcome) {
  if (outcome == Machine::Outcome::failed) report("G4: " + text(machine.id()) + " fails: " + machine.failure());
  machine.end(Machine::Loss::process);
}

}  // namespace hayward::sim
