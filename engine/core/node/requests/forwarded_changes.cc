// See forwarded_changes.h. The constants come from the stale reads in `bench/run.py applications`.
#include "engine/core/node/requests/forwarded_changes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine/base/parse_number.h"
#include "engine/core/control/request/context.h"
#include "engine/core/node/brokers/broker_fetches.h"
#include "engine/core/node/node_state.h"

namespace hayward::core {
namespace {

// From a broker's fetch until it shows the change.
constexpr std::int64_t apply_ns = ms_to_ns(1);
// Older delays say nothing about the load of the broker's machine.
constexpr std::int64_t delays_valid_ns = ms_to_ns(10'000);
// A longer backlog makes reads stale under Java too, so further changes need not wait for it.
constexpr std::int64_t longest_backlog_ns = ms_to_ns(100);
// What one of many new replicas costs a broker.
constexpr std::int64_t new_log_ns = ms_to_ns(5);

}  // namespace

// The work on even one log includes syncs, so on a busy disk it outlasts a linger. A deletion has the most syncs,
// because the broker also rewrites its checkpoint files.
std::int64_t BrokerWork::Delays::work_ns(std::int64_t gained, std::int64_t linger_ns) const {
  return gained < 0 ? longest_backlog_ns : std::max(2 * longest_wait_ns(linger_ns), gained * new_log_ns);
}

// Java's linger is followed by a commit, which takes about as long again on an overloaded machine.
std::int64_t BrokerWork::Delays::longest_wait_ns(std::int64_t linger_ns) const {
  return std::clamp(6 * slowness_ns, linger_ns, 2 * linger_ns);
}

void BrokerWork::follow(const NodeState& node, MonoTime now) {
  const PartitionIndexes& indexes = node.image.topics().indexes();
  if (!node.image_work.idle()) return;
  if (std::exchange(replica_changes_, indexes.replica_changes()) == indexes.replica_changes()) return;
  auto next = brokers_.begin();
  for (const auto& [id, sets] : indexes.brokers()) next = std::next(brokers_.try_emplace(next, id));
  for (auto at = brokers_.begin(); at != brokers_.end();) {
    auto& [id, broker] = *at;
    const auto replicas = static_cast<std::int64_t>(indexes.broker(id).replica.size());
    if (const std::int64_t gained = replicas - std::exchange(broker.replicas, replicas); gained != 0) {
      const std::int64_t work_ns = broker.delays.at(now).work_ns(gained, ms_to_ns(node.config.linger_ms));
      broker.free_at = std::min(std::max(broker.free_at, now) + work_ns, now + longest_backlog_ns);
    }
    at = replicas == 0 && node.image.cluster().broker(id) == nullptr ? brokers_.erase(at) : std::next(at);
  }
}

void BrokerWork::note_delay(NodeId id, std::int64_t delay_ns, MonoTime now) {
  Delays& delays = brokers_[id].delays;
  delays = delays.at(now);
  // The least delay also rises, because the route to the broker can change.
  delays.least_ns = std::min(delay_ns, delays.least_ns + (delay_ns - delays.least_ns) / 64);
  delays.slowness_ns += (delay_ns - delays.least_ns - delays.slowness_ns) / 8;
  delays.valid_until = now + delays_valid_ns;
}

// Kafka's brokers use their id as the client id of the connection on which they forward.
Forwarder BrokerWork::forwarder_of(const NodeState& node, const RequestContext& envelope) const {
  const NodeId id{parse_number<std::int32_t>(envelope.client_id.value_or("")).value_or(no_node.value)};
  const std::int64_t linger_ns = ms_to_ns(node.config.linger_ms);
  const auto at = brokers_.find(id);
  // The broker of Java's combined node has no fetch of its own, so it gets the whole linger after the commit anyway.
  if (at == brokers_.end() || (node.raft.voters.last().find(id) != nullptr && !last_fetch_under_alias(node, id)))
    return {id, envelope.arrival, linger_ns};
  const MonoTime latest = envelope.arrival + at->second.delays.at(envelope.now.mono).longest_wait_ns(linger_ns);
  return {id, std::min(at->second.free_at, latest), linger_ns};
}

void note_fetch_of_forwarder(NodeState& node, NodeId replica, Offset offset, MonoTime now) {
  if (!node.waiting.any(WaitFor::linger) || replica < NodeId{0}) return;
  // A voter fetches records before they are committed, and the broker beside Hayward's voter is another process.
  if (node.raft.voters.last().find(replica) != nullptr) return;
  const NodeId broker = broker_of_replica(node, replica);
  for (WaitingRequest& waiting : node.waiting.list(WaitFor::linger)) {
    Forwarder& forwarder = *waiting.forwarder;
    if (forwarder.broker != broker || offset < waiting.end || std::exchange(forwarder.has_fetched, true)) continue;
    const MonoTime committed_at = waiting.due + -forwarder.linger_ns;
    node.brokers.replica_work.note_delay(broker, std::min(now, waiting.due) - committed_at, now);
    waiting.due = std::min(waiting.due, std::max(now, forwarder.free_at) + apply_ns);
  }
}

std::vector<NodeId> awaited_forwarders(const NodeState& node) {
  std::vector<NodeId> brokers;
  for (const WaitingRequest& waiting : node.waiting.list(WaitFor::linger))
    if (!waiting.forwarder->has_fetched) brokers.push_back(waiting.forwarder->broker);
  return brokers;
}

MonoTime poll_forwarded_changes(NodeState& node, MonoTime now, Effects& out) {
  MonoTime next = mono_never;
  for (const WaitFor reason : {WaitFor::busy_broker, WaitFor::linger}) {
    std::erase_if(node.waiting.list(reason), [&](WaitingRequest& waiting) {
      if (now < waiting.due) {
        next = std::min(next, waiting.due);
        return false;
      }
      if (reason == WaitFor::linger) waiting.send(node.sent_errors, out);
      else node.waiting.add(WaitFor::turn, std::move(waiting));
      return true;
    });
  }
  return next;
}

}  // namespace hayward::core
