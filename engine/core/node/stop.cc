// See stop.h.
#include "engine/core/node/stop.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "engine/core/node/jobs.h"
#include "engine/core/node/leadership.h"
#include "engine/core/node/node_state.h"
#include "engine/core/node/requests/fetch.h"
#include "engine/core/raft/dispatch.h"

namespace hayward::core {
namespace {

// After a Stop event, the node first waits until it has sent the waiting responses, but at most stop_grace_ms (the same
// limit as in Kafka). Then it waits until another voter has begun an election, but at most resignation_grace_ms.
constexpr std::int64_t stop_grace_ms = 5000;
constexpr std::int64_t resignation_grace_ms = 1000;
// Only a voter with the whole log can win, so the preferred one gets this time to store the last records.
constexpr std::int64_t successor_grace_ms = 200;
// A broker repeats a refused fetch after 20 ms, so it learns of the new leader well within this time.
constexpr std::int64_t redirection_ms = 250;

// A controller registers at each start. One that has not registered counts as the newest.
Offset start_of(const NodeState& node, NodeId id) {
  const ControllerRegistration* controller = node.image.cluster().controller(id);
  return controller == nullptr ? Offset{INT64_MAX} : controller->register_offset;
}

// Whether the voter that has run longest is only a moment behind one that has the whole log.
bool waits_for_successor(NodeState& node, const raft::Leader& leader, MonoTime now) {
  std::vector<raft::ReplicaKey> voters = leader.successors(node.raft.voters.last());
  std::erase_if(voters, [&](const raft::ReplicaKey& voter) {
    const raft::VoterProgress& progress = *leader.voter(voter.id);
    return !progress.has_fetched() || now - progress.last_fetch >= ms_to_ns(resignation_grace_ms);
  });
  const auto oldest =
      std::ranges::min_element(voters, {}, [&](const raft::ReplicaKey& voter) { return start_of(node, voter.id); });
  if (oldest == voters.end() || leader.voter(oldest->id)->end == leader.voter(voters.front().id)->end) return false;
  if (!node.timers.is_set(Timer::successor_grace))
    node.timers.set(Timer::successor_grace, now + ms_to_ns(successor_grace_ms));
  return !node.timers.take(Timer::successor_grace, now);
}

void resign_for_stop(NodeState& node, const raft::Leader& leader, const Time& now, Effects& out) {
  std::vector<raft::ReplicaKey> successors = leader.successors(node.raft.voters.last());
  std::ranges::sort(successors, {}, [&](const raft::ReplicaKey& voter) {
    return std::tuple(-leader.voter(voter.id)->end.value, start_of(node, voter.id), voter);
  });
  node.raft.quorum.resign(mono_never);
  node.raft.quorum.as<raft::Resigned>()->successors = std::move(successors);
  node.stop.holds_fetches = node.stop.sends_brokers_on && !node.raft.quorum.is_only_voter();
  node.timers.set(Timer::held_fetches, now.mono + ms_to_ns(resignation_grace_ms));
  apply_role_change(node, now, out);
  raft::Context context = node.raft_context(now, out);
  node.raft.poll_at = raft::poll(context);
  node.arena.reset();
}

void release_fetches(NodeState& node, const Time& now, Effects& out) {
  const bool knows_leader = node.raft.quorum.as<raft::Follower>() != nullptr && node.raft.quorum.durable();
  if (!node.timers.take(Timer::held_fetches, now.mono) && !knows_leader) return;
  if (std::exchange(node.stop.holds_fetches, false)) answer_fetches(node, node.waiting.fetches.take_all(), out);
}

// A broker learns of the new leader from its next fetch. It closes its connection for heartbeats when its next
// heartbeat is refused, which takes up to broker.heartbeat.interval.ms.
bool brokers_have_left(NodeState& node, MonoTime now) {
  if (!node.stop.sends_brokers_on) return true;
  if (!node.timers.is_set(Timer::broker_grace)) {
    const std::int64_t most_ms = node.config.broker_heartbeat_interval_ms + 2 * redirection_ms;
    node.timers.set(Timer::broker_grace, now + ms_to_ns(std::min(most_ms, stop_grace_ms)));
  }
  if (node.timers.take(Timer::broker_grace, now)) return true;
  if (node.stop.redirected_at == mono_never && node.raft.quorum.as<raft::Follower>() != nullptr)
    node.stop.redirected_at = now + ms_to_ns(redirection_ms);
  node.timers.set(Timer::redirection, now < node.stop.redirected_at ? node.stop.redirected_at : mono_never);
  return now >= node.stop.redirected_at && !node.brokers.watch.hears_heartbeats();
}

// Whether this node may stop now. After a leader has resigned, it waits until another voter has begun an election. That
// voter can need the pre-vote of this node, because Java voters refuse pre-votes while they follow the old leader.
bool may_end(NodeState& node, const Time& now) {
  if (node.raft.quorum.is_only_voter()) return true;
  if (node.raft.quorum.as<raft::Resigned>() != nullptr) return node.timers.take(Timer::resignation_grace, now.mono);
  node.timers.clear(Timer::resignation_grace);
  return brokers_have_left(node, now.mono);
}

}  // namespace

void begin_stop(NodeState& node, const Time& now, Effects& out) {
  if (node.stopping) return;
  node.stopping = true;
  node.stop.sends_brokers_on = node.brokers.watch.hears_heartbeats();
  end_voter_probe(node, now, out);
  if (node.active) node.brokers.lives.deactivate(out);
  node.published.brokers.deactivate();
  node.active = false;
  cancel_jobs_of_active_controller(node);
  // If this node leads other voters, do not answer the waiting fetches yet, so that the responses can contain the
  // last records.
  if (node.raft.quorum.leading() == nullptr || node.raft.quorum.is_only_voter()) {
    answer_fetches(node, node.waiting.fetches.take_all(), out);
  }
  node.timers.set(Timer::stop_grace, now.mono + ms_to_ns(stop_grace_ms));
}

// Resigns when all waiting responses have been sent, or after stop_grace_ms. Adds the effect Stopped when the brokers
// have left for the next leader, or if no other voter has begun an election after resignation_grace_ms.
void finish_stop(NodeState& node, const Time& now, Effects& out) {
  // A candidate can win while it waits for the brokers to leave. Nobody looks at these timers until it follows again,
  // so they would expire in every step.
  if (node.raft.quorum.leading() != nullptr) {
    node.timers.clear(Timer::broker_grace);
    node.timers.clear(Timer::redirection);
  }
  const bool has_queued = node.waiting.any(WaitFor::turn) || node.waiting.any(WaitFor::broker_turn);
  const bool owes_responses = node.waiting.any(WaitFor::commit) || node.waiting.any(WaitFor::linger) ||
                              node.waiting.any(WaitFor::busy_broker) || node.waiting.any(WaitFor::replay) ||
                              (has_queued && node.timers.is_set(Timer::stop_grace));
  if (owes_responses && node.timers.is_set(Timer::stop_grace) && !node.timers.take(Timer::stop_grace, now.mono)) return;
  node.timers.clear(Timer::stop_grace);
  if (const raft::Leader* leader = node.raft.quorum.leading()) {
    if (waits_for_successor(node, *leader, now.mono)) return;
    resign_for_stop(node, *leader, now, out);
  }
  node.timers.clear(Timer::successor_grace);
  // The node may also have resigned earlier, because too few voters fetched from it.
  if (node.raft.quorum.as<raft::Resigned>() != nullptr && !node.timers.is_set(Timer::resignation_grace)) {
    node.timers.set(Timer::resignation_grace, now.mono + ms_to_ns(resignation_grace_ms));
  }
  release_fetches(node, now, out);
  if (!may_end(node, now)) return;
  node.stopped = true;
  out.push_back(Stopped{});
}

}  // namespace hayward::core
