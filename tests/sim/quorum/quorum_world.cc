// See quorum_world.h.
#include "tests/sim/quorum/quorum_world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <stdexcept>

#include "tests/sim/seeds.h"

namespace hayward::sim {

QuorumWorld::QuorumWorld(const Options& options)
    : SimCluster(options.seed, is_traced()),
      options_(options),
      judge_(clock_, story_, ids_up_to(options.voters), options.fetch_timeout_ms * ms, /*session_ns=*/0),
      client_port_(make_client_port(/*host=*/50)),
      client_(*client_port_, machines_, judge_, story_) {
  for (const Id id : ids_up_to(options.voters + (options.changing ? 1 : 0))) {
    Machine& machine = add_controller(config_of(id), *this);
    replace_disk(machine);
    start(machine);
  }
  add_process(client_port_);
  keep_writing();
}

core::NodeConfig QuorumWorld::config_of(Id id) const {
  std::vector<Id> quorum;
  if (!options_.dynamic) quorum = ids_up_to(options_.voters);
  if (options_.changing || (options_.stray && id <= options_.voters)) quorum = ids_up_to(options_.voters + 1);
  core::NodeConfig config = controller_config(id, quorum, options_.dynamic);
  config.auto_join = options_.changing && options_.seed % 4 == 0;
  config.fetch_timeout_ms = options_.fetch_timeout_ms;
  config.fast_failover = id <= options_.fast_failover_up_to;
  config.snapshot_bytes = options_.snapshot_bytes;
  if (config.snapshot_bytes < config.fetch_snapshot_max_bytes)
    config.fetch_snapshot_max_bytes = 300;  // so that a snapshot needs several requests
  return config;
}

void QuorumWorld::keep_writing() {
  if (clock_.now_ns() >= no_writes_until_ns_) client_.write();
  plan(pick(20, 200), [this] { keep_writing(); });
}

// The failure is added before the exception leaves the loop over the seeds, so that it names the seed.
void QuorumWorld::fail(const std::string& why) const {
  ADD_FAILURE() << "at " << clock_.now_ns() / ms << " ms: " << why;
  throw std::runtime_error("the simulation cannot go on; HAYWARD_TRACE=1 prints its story");
}

// --- the controllers

std::vector<Machine*> QuorumWorld::all() const {
  std::vector<Machine*> machines;
  machines.reserve(machines_.size());
  for (const auto& machine : machines_) machines.push_back(machine.get());
  return machines;
}

std::vector<Machine*> QuorumWorld::all_but(const Machine& one) const {
  std::vector<Machine*> others = all();
  std::erase(others, &one);
  return others;
}

Machine& QuorumWorld::leader() {
  Machine* active = active_controller();
  if (active == nullptr) fail("the quorum has no leader");
  return *active;
}

Machine& QuorumWorld::any_follower() { return *all_but(leader())[prng_.below(machines_.size() - 1)]; }

// A controller that was stopped starts again a little later.
void QuorumWorld::controller_ended(Machine& machine, Machine::Outcome outcome) {
  if (outcome == Machine::Outcome::failed) failure_ = text(machine.id()) + " fails: " + machine.failure();
  crash(machine);
  start_after(machine, pick(100, 2000));
}

void QuorumWorld::line(Machine& machine, core::LogLevel level, const std::string& said) {
  if (story_.is_told) story_.tell(text(machine.id()) + " says: " + said);
  if (level != core::LogLevel::error) return;
  if (allows_two_histories_ && said.contains("two histories")) has_reported_two_histories_ = true;
  else failure_ = text(machine.id()) + ": " + said;
}

// --- time

void QuorumWorld::pass(std::int64_t for_ms, const Condition& ends_early) {
  for (const std::int64_t end_ns = clock_.now_ns() + for_ms * ms; clock_.now_ns() < end_ns && !ends_early();) {
    step(end_ns);
    if (has_failed()) fail(failure_ ? *failure_ : *judge_.violation());
  }
}

std::int64_t QuorumWorld::wait_for(const std::string& what, std::int64_t within_ms, const Condition& done) {
  const std::int64_t begun_ns = clock_.now_ns();
  pass(within_ms, done);
  if (!done()) fail("waited " + std::to_string(within_ms) + " ms in vain for " + what);
  return (clock_.now_ns() - begun_ns) / ms;
}

std::int64_t QuorumWorld::wait_for_successor(const core::NodeView& lost, std::int64_t within_ms) {
  return wait_for("a new leader", within_ms, [&] {
    const Machine* active = active_controller();
    return active != nullptr && active->id() != lost.leader.value && view_of(*active).epoch > lost.epoch;
  });
}

void QuorumWorld::wait_for_writes(std::int64_t count, std::int64_t within_ms) {
  const std::uint64_t wanted = client_.acknowledged() + static_cast<std::uint64_t>(count);
  wait_for("writes", within_ms, [&] { return client_.acknowledged() >= wanted; });
}

void QuorumWorld::wait_until_healthy() {
  wait_for("a healthy quorum", 60'000, [this] { return is_healthy(); });
}

bool QuorumWorld::is_healthy() const {
  const Machine* active = active_controller();
  if (active == nullptr) return false;
  const core::NodeView wanted = view_of(*active);
  return std::ranges::all_of(machines_, [&](const auto& machine) {
    const core::NodeView view = view_of(*machine);
    return view.leader == wanted.leader && view.epoch == wanted.epoch &&
           view.high_watermark.value + 20 >= wanted.high_watermark.value;
  });
}

bool QuorumWorld::leader_stays(std::int64_t for_ms) {
  const Machine* first = &leader();
  pass(for_ms, [&] { return active_controller() != first; });
  return active_controller() == first;
}

void QuorumWorld::keep_leader(std::int64_t for_ms) {
  if (!leader_stays(for_ms)) fail("the quorum has lost its leader without need");
}

// --- faults

void QuorumWorld::start(Machine& machine) {
  if (machine.exists()) return;
  story_.tell(text(machine.id()) + " starts");
  machine.start(disks_[machine.id()]);
}

void QuorumWorld::start_after(Machine& machine, std::int64_t after_ms) {
  plan(after_ms, [this, &machine] { start(machine); });
}

void QuorumWorld::crash(Machine& machine) {
  story_.tell(text(machine.id()) + " ends");
  machine.end(Machine::Loss::power);
}

void QuorumWorld::restart(Machine& machine) {
  crash(machine);
  start(machine);
}

void QuorumWorld::set_disk(Machine& machine, const SimFaults& faults) {
  disks_[machine.id()] = faults;
  if (machine.exists()) machine.port().faults() = faults;
}

void QuorumWorld::set_sync_time(Machine& machine, std::int64_t min_ms, std::int64_t max_ms) {
  SimFaults faults = slow_syncs(min_ms * ms, max_ms * ms);
  faults.syncs_hang_until_ns = disks_[machine.id()].syncs_hang_until_ns;
  set_disk(machine, faults);
}

void QuorumWorld::hang_disk(Machine& machine, std::int64_t for_ms) {
  SimFaults faults = disks_[machine.id()];
  faults.syncs_hang_until_ns = clock_.now_ns() + for_ms * ms;
  set_disk(machine, faults);
}

void QuorumWorld::replace_disk(Machine& machine) {
  machine.empty_disk();
  if (options_.dynamic) machine.format(voter_set(ids_up_to(options_.voters)));
  judge_.disk_replaced(machine.id());
}

void QuorumWorld::block(const Machine& from, const Machine& to) {
  const auto [link, is_new] = blocked_.emplace(static_cast<Host>(from.id()), static_cast<Host>(to.id()));
  if (is_new) network_.cut(link->first, link->second);
}

void QuorumWorld::isolate(const Machine& machine) {
  for (const Machine* other : all_but(machine)) {
    block(machine, *other);
    block(*other, machine);
  }
}

void QuorumWorld::unblock_all() {
  for (const auto& [from, to] : std::exchange(blocked_, {})) network_.heal(from, to);
}

Machine& QuorumWorld::add_standalone() {
  Machine& machine = add_controller(config_of(options_.voters + 1), *this);
  machine.format(voter_set({machine.id()}));
  judge_.disk_replaced(machine.id());
  start(machine);
  return machine;
}

}  // namespace hayward::sim
