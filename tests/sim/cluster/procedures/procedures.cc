// See procedure_world.h. This file has the procedures of the manual.
#include <algorithm>
#include <array>

#include "engine/core/node/report.h"
#include "tests/sim/cluster/offline_disk.h"
#include "tests/sim/cluster/procedures/procedure_world.h"

namespace hayward::sim {

std::span<const ProcedureWorld::Procedure> ProcedureWorld::procedures() {
  static constexpr std::array all = {Procedure{"migrate or go back", &ProcedureWorld::change_program},
                                     Procedure{"restart a voter", &ProcedureWorld::restart_a_voter},
                                     Procedure{"remove and add a voter", &ProcedureWorld::remove_and_add},
                                     Procedure{"replace a disk", &ProcedureWorld::replace_a_disk},
                                     Procedure{"recover the quorum", &ProcedureWorld::recover},
                                     Procedure{"run a stray", &ProcedureWorld::run_a_stray},
                                     Procedure{"make the cluster anew", &ProcedureWorld::begin_anew}};
  return all;
}

// Some clusters begin at the epoch of an old one. In others, some or all voters first advertise a wrong port.
void ProcedureWorld::found_cluster() {
  const bool has_wrong_ports = prng_.chance(1, 4);
  const std::int64_t epoch = !has_wrong_ports && prng_.chance(1, 3) ? pick(1, 30'000) : 0;
  const std::uint64_t java_in_four = has_wrong_ports ? 0 : prng_.below(5);
  const auto port_of = [](Machine& voter) -> std::uint16_t& { return voter.settings().advertised.front().port; };
  const bool all_are_wrong = prng_.chance(1, 2);
  committed_.clear();
  for (const auto& voter : machines_) {
    format(*voter, true);
    if (epoch > 0) put_quorum_state(*voter, Epoch{static_cast<std::int32_t>(epoch)});
    if (has_wrong_ports && (all_are_wrong || voter->id() == 1)) port_of(*voter) = Machine::tcp_port + 1;
    voter->is_java = prng_.chance(java_in_four, 4);
    start(*voter);
    run_for(pick(0, 500));
  }
  if (has_wrong_ports) {
    story_.count("wrong port");
    run_for(pick(2000, 6000));
    for (std::int64_t tries = pick(0, 2); tries > 0; --tries) restart_a_voter();
    const bool all_at_once = prng_.chance(1, 2);
    if (all_at_once) stop_all();
    for (const auto& voter : machines_) {
      stop(*voter);
      port_of(*voter) = Machine::tcp_port;
      start(*voter);
      run_for(pick(0, all_at_once ? 100 : 2000));
    }
  }
  await([this] { return active_controller() == nullptr ? "there is no leader" : ""; });
}

// The leader goes last, as the guide advises. Its followers may stall just then, so that it stops with uncommitted
// records.
bool ProcedureWorld::change_program() {
  const bool to_java = prng_.chance(1, 3);
  const auto has_changed = [&](const auto& voter) { return voter->is_java == to_java; };
  if (std::ranges::all_of(machines_, has_changed)) return false;
  disturb();
  while (!std::ranges::all_of(machines_, has_changed) && !violation_) {
    Machine* next = nullptr;
    for (const auto& voter : machines_) {
      if (!has_changed(voter) && (next == nullptr || next == active_controller())) next = voter.get();
    }
    const bool stalls = next == active_controller() && prng_.chance(2, 3);
    if (stalls) set_plugged(static_cast<Host>(next->id()), false);
    run_for(pick(0, 1500));
    stop(*next);
    if (stalls) set_plugged(static_cast<Host>(next->id()), true);
    next->is_java = to_java;
    run_for(prng_.chance(1, 2) ? 0 : pick(0, 3000));
    start(*next);
    run_for(pick(500, 4000));
  }
  return true;
}

bool ProcedureWorld::restart_a_voter() {
  disturb();
  Machine& voter = leader_or_any();
  stop(voter);
  run_for(pick(0, 20'000));
  start(voter);
  return true;
}

bool ProcedureWorld::remove_and_add() {
  if (!dynamic_) return false;
  disturb();
  Machine& voter = leader_or_any();
  set_voter(voter, voter.config().directory_id, false);
  disturb();
  if (prng_.chance(1, 2)) {
    stop(voter);
    start(voter);
  }
  set_voter(voter, voter.config().directory_id, true);
  return true;
}

// In a static quorum, the operator refills the disk from the leader, or a container formats itself. The second is only
// safe because the other voters have had time to store all that the old disk had acknowledged.
bool ProcedureWorld::replace_a_disk() {
  disturb();
  Machine& voter = leader_or_any();
  stop(voter);
  if (dynamic_) set_voter(voter, voter.config().directory_id, false);
  else settle();
  format(voter, false);
  if (Machine* leader = active_controller(); !dynamic_ && leader != nullptr && prng_.chance(1, 2)) {
    voter.disk() = image_of(leader->disk());
    put_quorum_state(voter, leader->node().view().epoch);
  }
  start(voter);
  disturb();
  if (dynamic_) set_voter(voter, voter.config().directory_id, true);
  return true;
}

// The newest log stands for the copy of a broker. It may end with uncommitted records, as after a Java leader.
bool ProcedureWorld::recover() {
  disturb();
  await([this] {
    const bool all_serve = std::ranges::all_of(machines_, [](const auto& each) { return each->serves(); });
    return all_serve ? "" : "a controller does not start";
  });
  const auto end_of_log = [this](const auto& voter) {
    const core::Report status = report_of(*voter);
    return std::pair(status.last_epoch, status.flushed_offset);
  };
  Machine& newest = **std::ranges::max_element(machines_, {}, end_of_log);
  std::int32_t highest = 0;
  for (const auto& voter : machines_) {
    highest = std::max(highest, voter->node().view().epoch.value);
    voter->end(Machine::Loss::process);
  }
  stop_all();
  const SimDisk copy = image_of(newest.disk());
  run_for(pick(0, 15'000));

  Machine& first = any_machine();
  const bool recovers_all = !dynamic_ && prng_.chance(1, 3);
  for (const auto& voter : machines_) {
    voter->is_java = voter->is_java && (recovers_all || voter.get() == &first);
    format(*voter, false);
    if (!recovers_all && voter.get() != &first) continue;
    const Epoch epoch{(highest / 1000 + 2) * 1000 + voter->id()};
    voter->disk() = copy;
    if (dynamic_) make_only_voter(*voter, epoch, clock_.wall_ms());
    put_quorum_state(*voter, epoch);
  }
  start(first);
  for (const auto& voter : machines_) {
    run_for(pick(0, 3000));
    if (!voter->exists()) start(*voter);
  }
  for (const auto& voter : machines_) {
    if (dynamic_ && voter.get() != &first) set_voter(*voter, voter->config().directory_id, true);
  }
  settle();
  return true;
}

// A controller with nothing to compare follows any leader. So the stray only runs while all others have a log.
bool ProcedureWorld::run_a_stray() {
  if (!stray_) return false;
  settle();
  stray_->empty_disk();
  stray_->format(voter_set({stray_->id()}));
  put_quorum_state(*stray_, Epoch{static_cast<std::int32_t>(prng_.chance(1, 2) ? 0 : pick(0, 40'000))});
  stray_->start({});
  restart_a_voter();
  run_for(pick(0, 5000));
  stray_->end(Machine::Loss::process);
  return true;
}

// The old brokers may run once more, before the operator stops them. Only some of them get empty disks and return.
bool ProcedureWorld::begin_anew() {
  stop_all();
  brokers_are_foreign_ = true;
  for (const auto& broker : observers_) broker->kill();
  found_cluster();
  if (prng_.chance(2, 3)) {
    for (const auto& broker : observers_) broker->start();
    run_for(pick(0, 8000));
  }
  for (std::size_t i = 0; i < observers_.size(); ++i) {
    replace_broker(i);
    if (prng_.chance(1, 2)) observers_[i]->start();
  }
  brokers_are_foreign_ = false;
  settle();
  return true;
}

}  // namespace hayward::sim
