// See late_brokers.h.
#include "engine/core/node/brokers/late_brokers.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/core/node/brokers/broker_fetches.h"
#include "engine/core/node/brokers/probed_listeners.h"

namespace hayward::core {
namespace {

// A voter can outlive a broker with the same id, so its fetches say nothing about that broker.
MonoTime last_fetch_of_broker(const NodeState& node, NodeId id) {
  const raft::Leader* leader = node.raft.quorum.leading();
  const bool is_voter = leader != nullptr && leader->voter(id) != nullptr;
  return (is_voter ? last_fetch_under_alias(node, id) : last_fetch_by_process_of(node, id)).value_or(no_sign);
}

// The changes of this leader are always recent, whatever the system time does (invariant L8).
bool may_have_missed_change(const NodeState& node, NodeId id) {
  const Offset change = node.image.role_changes().last_of(id);
  return change > node.brokers.settled.get() || node.raft.log.epochs().at(change) == node.raft.quorum.epoch();
}

}  // namespace

const AwaitedBrokers* awaited_brokers_for_elections(const NodeState& node) {
  const BrokerLives& lives = node.brokers.lives;
  return lives.any_is_late() && (node.has_fetched || node.brokers.watch.has_watch_connections()) ? &lives : nullptr;
}

// With the default session, a round begins every 2 s from 4 s on, so a broker has three chances in its first lease.
MonoTime poll_probes(NodeState& node, MonoTime now, Effects& out) {
  ActiveBrokers& brokers = node.brokers;
  if (!brokers.lives.any_is_late() || brokers.watch.mode() == CrashDetection::off) return mono_never;
  const std::int64_t session_ms = node.config.broker_session_timeout_ms, round_ns = 2 * ms_to_ns(session_ms) / 9;
  if (now - brokers.lives.activated_at() >= ms_to_ns(longest_first_lease(session_ms))) return mono_never;
  brokers.next_probes = std::max(brokers.next_probes, brokers.lives.activated_at() + 2 * round_ns);
  if (now < brokers.next_probes) return brokers.next_probes;

  ProbeBrokers round{.length_ns = round_ns};
  const ProbedListeners choice(node.image.cluster(), node.config);
  for (const auto& [id, broker] : node.image.cluster().brokers()) {
    if (broker.fenced || !brokers.lives.of(id).is_late() || last_fetch_of_broker(node, id) > now + -round_ns) continue;
    const std::vector<const Endpoint*> listeners = choice.of(broker, brokers.watch.watched_port(id));
    if (listeners.empty()) continue;
    BrokerLife::Probes& probes = brokers.lives.find(id)->probes;
    if (std::exchange(probes.is_unanswered, true)) ++probes.unanswered;
    probes.last = *listeners[probes.unanswered % listeners.size()];
    round.probes.push_back({id, *probes.last, probes.unanswered / listeners.size()});
  }
  if (!round.probes.empty()) out.push_back(std::move(round));
  return brokers.next_probes = now + round_ns;
}

void note_probe_answer(NodeState& node, NodeId broker, MonoTime now) {
  BrokerLife* life = node.brokers.lives.find(broker);
  if (life == nullptr || !life->probes.last) return;
  life->probes.answered_at = now;
  life->probes.is_unanswered = false;
}

void note_fetch_of_late_broker(NodeState& node, NodeId replica) {
  if (!node.brokers.lives.any_is_late() || replica < NodeId{0}) return;
  const NodeId broker = broker_of_replica(node, replica);
  if (last_fetch_by_process_of(node, broker)) node.brokers.lives.note_fetch(broker);
}

Expiry expiry_of(const NodeState& node, NodeId broker, const LeasesExpired& expired, MonoTime now) {
  const bool is_late = node.brokers.lives.of(broker).is_late();
  const std::int64_t session_ns = ms_to_ns(node.config.broker_session_timeout_ms);
  return {.now = now,
          .activated_at = node.brokers.lives.activated_at(),
          .session_ns = session_ns,
          .session_began = std::min(expired.session_began, now + -session_ns),
          .fetched_at = is_late ? last_fetch_of_broker(node, broker) : no_sign,
          .may_have_missed_change = is_late && may_have_missed_change(node, broker)};
}

}  // namespace hayward::core
