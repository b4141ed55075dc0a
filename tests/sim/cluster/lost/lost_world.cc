// See lost_world.h. This file builds the cluster and makes its events; lost_rules.cc judges them.
#include "tests/sim/cluster/lost/lost_world.h"

#include <algorithm>
#include <utility>

#include "tests/sim/cluster/names.h"
#include "tests/sim/cluster/offline_disk.h"

namespace hayward::sim {

LostWorld::LostWorld(const Options& options) : SimCluster(options.seed, options.tell) { build(); }

void LostWorld::build() {
  constexpr int sizes[] = {3, 3, 3, 3, 5, 1};
  const std::vector<Id> all = ids_up_to(sizes[prng_.below(std::size(sizes))]);
  const auto shards = static_cast<std::uint16_t>(pick(1, 2));
  dynamic_ = prng_.chance(1, 2);
  for (const Id id : all) add_controller(controller_config(id, all, dynamic_), *this, shards);
  for (const auto& voter : machines_) format(*voter);
  for (std::int64_t left = pick(1, 3); left > 0; --left) {
    JavaObserver::Options broker{
        .id = NodeId{20 + static_cast<std::int32_t>(left)},
        .cluster_id = std::string(sim_cluster_id),
        .controllers = controller_hosts(),
        .sends_high_watermark = prng_.chance(3, 4),
        .continues = [this](Host controller, const History& copy) { return continues(controller, copy); },
        .harmed = [this](JavaObserver& who, Host controller, auto harm) { judge_harm(who, controller, harm); }};
    observers_.push_back(std::make_unique<JavaObserver>(clock_, network_, no_disk_, std::move(broker), prng_.next()));
  }
  for (const auto& broker : observers_) add_process(broker);
}

void LostWorld::format(Machine& voter) {
  voter.empty_disk();
  if (dynamic_) voter.format(voter_set(ids_up_to(static_cast<int>(machines_.size()))));
}

std::optional<std::string> LostWorld::run() {
  story_.tell(std::to_string(machines_.size()) + (dynamic_ ? " dynamic" : " static") + " voters, " +
              std::to_string(observers_.size()) + " brokers");
  live();
  check_that_brokers_follow();
  if (prng_.chance(1, 5)) {
    keep_only_the_newest_disk();
    check_that_brokers_follow();
    return violation_;
  }
  lose_disks();
  for (std::int64_t rounds = pick(1, 5); rounds > 0 && !violation_; --rounds) {
    for (std::int64_t left = pick(0, 3); left > 0; --left) restart_something();
    check_alarm();
  }
  return violation_;
}

// Some brokers join late, so that the older images do not know them.
void LostWorld::live() {
  observers_.front()->start();
  start_in_any_order(1000);
  for (std::int64_t left = pick(2, 7); left > 0; --left) {
    run_for(pick(0, 12'000));
    images_.emplace_back();
    for (const auto& voter : machines_) images_.back().push_back(image_of(voter->disk()));
    story_.tell("image " + std::to_string(images_.size()) + " is taken");
    run_for(pick(0, 3000));
    observers_[prng_.below(observers_.size())]->start();
    if (prng_.chance(2, 3)) restart_something();
  }
  for (const auto& broker : observers_) broker->start();
}

void LostWorld::lose_disks() {
  has_lost_disks_ = true;
  were_stopped_.clear();
  const std::int64_t kind = pick(0, 3);
  const std::uint64_t common_image = prng_.below(images_.size());
  for (const auto& broker : observers_) {
    if (!prng_.chance(1, 8)) continue;
    broker->kill();
    were_stopped_.insert(broker->id());
  }
  for (std::size_t i = 0; i < machines_.size(); ++i) {
    Machine& voter = *machines_[i];
    voter.end(Machine::Loss::process);
    const bool is_mixed = kind == 3;
    if (is_mixed && prng_.chance(1, 4)) continue;
    if (kind == 0 || (is_mixed && prng_.chance(1, 2))) {
      story_.tell("FAULT: " + text(voter.id()) + " gets an empty disk");
      story_.count("empty disk");
      format(voter);
    } else {
      const std::uint64_t image = is_mixed ? prng_.below(images_.size()) : common_image;
      story_.tell("FAULT: " + text(voter.id()) + " goes back to image " + std::to_string(image + 1));
      story_.count("old disk");
      voter.disk() = images_[image][i];
    }
  }
  start_in_any_order(prng_.chance(1, 2) ? 200 : 5000);
}

// This is the state after `hayward recover` on one voter. That voter may also fail while the others copy its log.
void LostWorld::keep_only_the_newest_disk() {
  Machine* newest = active_controller();
  if (newest == nullptr) return;
  has_lost_disks_ = true;
  story_.count("one recovered voter");
  story_.tell("FAULT: only " + text(newest->id()) + " keeps its disk");
  for (const auto& voter : machines_) {
    voter->end(Machine::Loss::process);
    if (voter.get() != newest) format(*voter);
  }
  start_in_any_order(10'000);
  if (prng_.chance(1, 2)) return;
  run_for(pick(0, 3000));
  newest->end(Machine::Loss::process);
  run_for(pick(0, 8000));
  newest->start({});
}

void LostWorld::start_in_any_order(std::int64_t longest_gap_ms) {
  for (std::size_t left = machines_.size(); left > 0;) {
    Machine& voter = *machines_[prng_.below(machines_.size())];
    if (voter.exists()) continue;
    run_for(pick(0, longest_gap_ms));
    story_.tell(text(voter.id()) + " starts");
    voter.start({});
    --left;
  }
}

void LostWorld::restart_something() {
  run_for(pick(0, 6000));
  const std::int64_t what = pick(0, 5);
  if (what == 0) {
    JavaObserver& broker = *observers_[prng_.below(observers_.size())];
    story_.tell("broker " + std::to_string(broker.id().value) + " restarts");
    were_stopped_.insert(broker.id());
    broker.kill();
    run_for(pick(0, 5000));
    return broker.start();
  }
  Machine* one = what < 4 ? active_controller() : nullptr;
  if (one == nullptr) one = machines_[prng_.below(machines_.size())].get();
  for (const auto& voter : machines_) {
    if (what != 5 && voter.get() != one) continue;
    story_.tell(text(voter->id()) + " is killed");
    voter->end(Machine::Loss::process);
  }
  if (what == 5) return start_in_any_order(1000);
  run_for(pick(0, 2000));
  one->start({});
}

void LostWorld::controller_ended(Machine& machine, Machine::Outcome /*outcome*/) {
  report("G1: " + text(machine.id()) + " fails: " + machine.failure());
}

}  // namespace hayward::sim
