// The drills of QuorumWorld: they repeat one kind of fault and measure how long the quorum needs to recover.
// Owner: QuorumWorld.
#include <algorithm>

#include "tests/sim/quorum/quorum_world.h"

namespace hayward::sim {
namespace {

constexpr std::int64_t max_wait_ms = 60'000;

}  // namespace

void QuorumWorld::begin_drill() {
  for (auto& [id, controller] : controllers_) start(*controller);
  next_fault_ns_ = INT64_MAX;
}

std::optional<std::string> QuorumWorld::run_until(std::int64_t within_ms, const std::string& what,
                                                  const std::function<bool()>& done) {
  const std::int64_t begun_ns = now_ns_;
  const std::int64_t end_ns = begun_ns + within_ms * ms;
  while (!done()) {
    if (now_ns_ >= end_ns) return "waited " + std::to_string(within_ms) + " ms in vain for " + what;
    now_ns_ = std::min(next_ns(), end_ns);
    run_due_faults_and_repairs();
    if (auto failure = violation()) return "at " + std::to_string(now_ns_ / ms) + " ms: " + *failure;
  }
  return std::nullopt;
}

// If several controllers believe that they are active, returns the one with the highest epoch.
QuorumWorld::Controller* QuorumWorld::active() {
  Controller* found = nullptr;
  for (auto& [id, controller] : controllers_) {
    if (!controller->node || !controller->node->view().active) continue;
    if (found == nullptr || controller->node->view().epoch > found->node->view().epoch) found = controller.get();
  }
  return found;
}

bool QuorumWorld::is_healthy() {
  const Controller* leader = active();
  return leader != nullptr && std::ranges::all_of(controllers_, [&](const auto& entry) {
           const Controller& controller = *entry.second;
           if (!controller.node || controller.paused_until_ns > now_ns_) return false;
           const core::NodeView view = controller.node->view();
           return view.leader == leader->config.node_id && view.epoch == leader->node->view().epoch &&
                  view.high_watermark.value + 20 >= leader->node->view().high_watermark.value;
         });
}

std::expected<std::vector<std::int64_t>, std::string> QuorumWorld::measure_failovers(int times, Loss loss) {
  begin_drill();
  std::vector<std::int64_t> took_ms;
  for (int i = 0; i < times; ++i) {
    if (auto failure = run_until(max_wait_ms, "a healthy quorum", [&] { return is_healthy(); })) {
      return std::unexpected(*failure);
    }
    const std::int64_t quiet_until_ns = now_ns_ + pick(0, 500) * ms;
    if (auto failure = run_until(max_wait_ms, "the next fault", [&] { return now_ns_ >= quiet_until_ns; })) {
      return std::unexpected(*failure);
    }
    Controller* lost = active();
    if (lost == nullptr) return std::unexpected("the quorum lost its leader without a fault");
    const Epoch epoch = lost->node->view().epoch;
    const std::int64_t lost_ns = now_ns_;
    if (loss == Loss::kill) {
      crash(*lost);
      lost->restart_ns = now_ns_ + pick(100, 2000) * ms;
    } else {
      lost->paused_until_ns = now_ns_ + pick(5000, 10'000) * ms;
    }
    const auto replaced = [&] { return active() != nullptr && active()->node->view().epoch > epoch; };
    if (auto failure = run_until(max_wait_ms, "a new leader", replaced)) return std::unexpected(*failure);
    took_ms.push_back((now_ns_ - lost_ns) / ms);
  }
  return took_ms;
}

std::optional<std::string> QuorumWorld::isolate_a_follower(std::int64_t for_ms) {
  begin_drill();
  if (auto failure = run_until(max_wait_ms, "a healthy quorum", [&] { return is_healthy(); })) return failure;
  const Id leader = active()->config.node_id.value;
  const Epoch epoch = active()->node->view().epoch;
  const std::uint64_t written = counters_.acknowledged;
  const Id follower = leader == 1 ? 2 : 1;
  for (const auto& [id, controller] : controllers_) {
    if (id == follower) continue;
    network_.block(id, follower);
    network_.block(follower, id);
  }
  const std::int64_t healed_ns = now_ns_ + for_ms * ms;
  if (auto failure = run_until(for_ms + 1, "the end of the isolation", [&] { return now_ns_ >= healed_ns; })) {
    return failure;
  }
  network_.unblock_all();
  if (auto failure = run_until(max_wait_ms, "the follower's return", [&] { return is_healthy(); })) return failure;
  const std::int64_t end_ns = now_ns_ + 10'000 * ms;
  if (auto failure = run_until(max_wait_ms, "the end of the drill", [&] { return now_ns_ >= end_ns; })) return failure;
  if (!is_healthy() || active()->config.node_id.value != leader || active()->node->view().epoch != epoch) {
    return "the follower's return has changed the leader or the epoch";
  }
  if (counters_.acknowledged < written + static_cast<std::uint64_t>(for_ms / 1000)) {
    return "too few writes were acknowledged while the follower was isolated";
  }
  return std::nullopt;
}

std::optional<std::string> QuorumWorld::keep_leader(std::int64_t for_ms) {
  const Controller* leader = active();
  const std::int64_t end_ns = now_ns_ + for_ms * ms;
  const auto over = [&] { return now_ns_ >= end_ns || active() != leader; };
  if (auto failure = run_until(for_ms, "the end of the drill", over)) return failure;
  if (leader != nullptr && active() == leader) return std::nullopt;
  return "at " + std::to_string(now_ns_ / ms) + " ms: the quorum has lost its leader without need";
}

std::optional<std::string> QuorumWorld::hang_the_leaders_disk(int lost_followers) {
  begin_drill();
  if (auto failure = run_until(max_wait_ms, "a healthy quorum", [&] { return is_healthy(); })) return failure;
  Controller* hanging = active();
  const bool others_are_majority = options_.voters - 1 - lost_followers > options_.voters / 2;
  for (auto& [id, controller] : controllers_) {
    if (controller.get() == hanging || lost_followers-- <= 0) continue;
    crash(*controller);
    controller->restart_ns = now_ns_ + 20'000 * ms;
  }
  if (options_.seed % 2 == 0) next_write_ns_ = now_ns_ + 6000 * ms;  // only no-op records show the fault
  hanging->disk_hangs_until_ns = now_ns_ + 1900 * ms;                // too short to be a reason for an election
  if (auto failure = keep_leader(pick(2500, 3000))) return failure;

  hanging->disk_hangs_until_ns = now_ns_ + 12'000 * ms;
  if (others_are_majority) {
    const auto replaced = [&] { return active() != nullptr && active() != hanging; };
    if (auto failure = run_until(hanging->config.fetch_timeout_ms * 3 / 2, "R20: a new leader", replaced))
      return failure;
    const std::uint64_t wanted = counters_.acknowledged + 10;
    if (auto failure = run_until(8000, "writes", [&] { return counters_.acknowledged >= wanted; })) return failure;
  }
  if (auto failure = keep_leader(20'000)) return failure;
  return run_until(max_wait_ms, "the return of all voters", [&] { return is_healthy(); });
}

std::optional<std::string> QuorumWorld::run_with_slow_disks(int slow_voters, std::int64_t sync_ms) {
  const std::int64_t fastest_ms = options_.seed % 2 == 0 ? sync_ms : sync_ms / 2;
  for (Id id = 1; id <= slow_voters; ++id) {
    controllers_.at(id)->log.set_latency(fastest_ms * ms, sync_ms * ms);
    controllers_.at(id)->log.set_syncs_per_state(2);
  }
  begin_drill();
  for (int round = 0; round < 2; ++round) {
    if (auto failure = run_until(40'000, "R21: a leader", [&] { return active() != nullptr; })) return failure;
    const std::uint64_t written = counters_.acknowledged;
    if (auto failure = keep_leader(20'000)) return failure;
    if (counters_.acknowledged < written + 100) return "R21: too few writes were acknowledged";
    crash(*active());
  }
  return std::nullopt;
}

std::optional<std::string> QuorumWorld::transfer_leadership() {
  begin_drill();
  const auto a_follower = [&] {
    const std::int64_t index = (active()->config.node_id.value + pick(0, options_.voters - 2)) % options_.voters;
    return controllers_.at(static_cast<Id>(index + 1)).get();
  };
  if (auto failure = run_until(max_wait_ms, "a healthy quorum", [&] { return is_healthy(); })) return failure;
  for (int round = 0; round < 4; ++round) {
    // Followers may pause before they fetch from a node that has already led in the last 2 s (R19).
    if (auto failure = keep_leader(pick(2100, 2600))) return failure;
    const Controller* chosen = a_follower();
    const Epoch next{active()->node->view().epoch.value + 1};
    ask_for_transfer(*chosen);
    const auto leads = [&] { return active() == chosen && chosen->node->view().epoch == next; };
    if (auto failure = run_until(200, "R22: the chosen leader", leads)) return failure;
  }
  if (auto failure = keep_leader(500)) return failure;
  // The leader accepts the first request and gives up later. At the second request, it knows that the voter is behind.
  Controller* hanging = a_follower();
  hanging->disk_hangs_until_ns = INT64_MAX;
  const std::uint64_t accepted = counters_.transfers + 1;
  for (int round = 0; round < 2; ++round) {
    const std::uint64_t written = counters_.acknowledged;
    ask_for_transfer(*hanging);
    if (auto failure = keep_leader(3000)) return failure;
    if (counters_.transfers != accepted) return "R22: expected that only the first transfer begins";
    if (counters_.acknowledged < written + 3) return "R22: the leader accepts no writes after a failed transfer";
  }
  return std::nullopt;
}

}  // namespace hayward::sim
