// The drills for a leader that falls silent, and for disturbances that must not look like it (R26, R27).
// Owner: QuorumWorld.
#include <algorithm>

#include "tests/sim/quorum/quorum_world.h"

namespace hayward::sim {

std::optional<std::string> QuorumWorld::settle(std::int64_t for_ms) {
  if (processes_ == 0) begin_drill();
  if (auto failure = run_until(60'000, "a healthy quorum", [&] { return is_healthy(); })) return failure;
  return keep_leader(for_ms + pick(0, 200));
}

std::expected<std::int64_t, std::string> QuorumWorld::time_to_replace(const Controller& lost, Epoch epoch) {
  const std::int64_t lost_ns = now_ns_;
  const auto replaced = [&] {
    return active() != nullptr && active() != &lost && active()->node->view().epoch > epoch;
  };
  if (auto failure = run_until(20'000, "a new leader", replaced)) return std::unexpected(*failure);
  return (now_ns_ - lost_ns) / ms;
}

std::expected<std::int64_t, std::string> QuorumWorld::silence_the_leader(Silence silence) {
  if (auto failure = settle(2200)) return std::unexpected(*failure);
  Controller& lost = *active();
  const Id leader = lost.config.node_id.value;
  if (prng_.chance(1, 2)) {  // only some followers get the last write
    network_.block(leader, any().config.node_id.value);
    write_something();
    if (auto failure = keep_leader(2)) return std::unexpected(*failure);
  }
  if (silence == Silence::frozen) lost.paused_until_ns = INT64_MAX;
  for (const auto& [id, controller] : controllers_) {
    if (silence == Silence::cut_off || silence == Silence::cannot_send) network_.block(leader, id);
    if (silence == Silence::cut_off) network_.block(id, leader);
  }
  auto took_ms = time_to_replace(lost, lost.node->view().epoch);
  lost.paused_until_ns = 0;
  network_.unblock_all();
  return took_ms;
}

std::expected<std::int64_t, std::string> QuorumWorld::kill_the_leader_while_a_follower_writes() {
  if (auto failure = settle(500)) return std::unexpected(*failure);
  Controller& lost = *active();
  controllers_.at(lost.config.node_id.value % options_.voters + 1)->disk_hangs_until_ns = now_ns_ + 130 * ms;
  for (int writes = 0; writes < 3; ++writes) {
    write_something();
    if (auto failure = keep_leader(10)) return std::unexpected(*failure);
  }
  const Epoch epoch = lost.node->view().epoch;
  crash(lost);
  return time_to_replace(lost, epoch);
}

std::optional<std::string> QuorumWorld::pause_without_election(Paused who, std::int64_t for_ms) {
  const Controller* leader = active();
  const Controller* one = who == Paused::leader ? leader : &any();
  for (auto& [id, controller] : controllers_) {
    const bool leads = controller.get() == leader;
    if (who != Paused::all && controller.get() != one) continue;
    // The followers run first, so they see how much time has passed before they see a response.
    controller->paused_until_ns = now_ns_ + (for_ms + (leads ? 5 : 0)) * ms;
  }
  return keep_leader(for_ms + pick(200, 400));
}

std::optional<std::string> QuorumWorld::disturb(std::int64_t for_ms) {
  if (auto failure = settle(500)) return failure;
  for (const std::int64_t end_ns = now_ns_ + for_ms * ms; now_ns_ < end_ns;) {
    network_.faults.max_delay_ns = (prng_.chance(3, 4) ? 50 : 1) * ms;
    for (auto& [id, controller] : controllers_)
      controller->log.set_latency(prng_.chance(1, 2) ? 300 * ms : ms, 300 * ms);
    if (auto failure = pause_without_election(static_cast<Paused>(pick(0, 2)), 100)) return failure;
    for (std::int64_t turns = pick(1, 100); turns > 0; --turns) {  // on busy cores, a process waits for its turn
      any().paused_until_ns = now_ns_ + pick(1, 30) * ms;
      if (auto failure = keep_leader(pick(31, 100))) return failure;
    }
  }
  return std::nullopt;
}

std::optional<std::string> QuorumWorld::stall_each_new_leader(std::int64_t for_ms) {
  // Each voter must have seen one such leader.
  for (int round = 0; round < 4; ++round) {
    if (auto failure = settle(100)) return failure;
    if (!pause_without_election(Paused::leader, for_ms)) return keep_leader(3000);
  }
  return "R27: each new leader is replaced again";
}

}  // namespace hayward::sim
