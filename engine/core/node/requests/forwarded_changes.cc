// See forwarded_changes.h. The constants come from the stale reads in `bench/run.py applications`.
#include "engine/core/node/requests/forwarded_changes.h"

#include <algorithm>
#include <cstdlib>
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

// On a quiet machine, this is 6.25 ms for one replica, and 2.5 ms for each further one.
std::int64_t work_ns(std::int64_t replicas, std::int64_t slowness_ns) {
  return (3 + 2 * replicas) * (1'250'000 + slowness_ns * 3 / 2);
}

}  // namespace

std::int64_t BrokerWork::Broker::longest_wait_ns(std::int64_t linger_ns) const {
  return std::clamp(14 * slowness_ns, linger_ns, 4 * linger_ns);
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
    if (const std::int64_t changed = std::abs(replicas - std::exchange(broker.replicas, replicas)); changed > 0) {
      broker.free_at = std::min(std::max(broker.free_at, now) + work_ns(changed, broker.slowness_ns),
                                now + broker.longest_wait_ns(ms_to_ns(node.config.linger_ms)));
    }
    at = replicas == 0 && node.image.cluster().broker(id) == nullptr ? brokers_.erase(at) : std::next(at);
  }
}

void BrokerWork::note_delay(NodeId id, std::int64_t delay_ns) {
  Broker& broker = brokers_[id];
  // The least delay can also rise slowly, because the route to the broker can change.
  broker.least_delay_ns = std::min(delay_ns, broker.least_delay_ns + (delay_ns - broker.least_delay_ns) / 256);
  broker.slowness_ns += (delay_ns - broker.least_delay_ns - broker.slowness_ns) / 8;
}

// Kafka's brokers use their id as the client id of the connection on which they forward.
Forwarder BrokerWork::forwarder_of(const NodeState& node, const RequestContext& envelope) const {
  Forwarder forwarder{NodeId{parse_number<std::int32_t>(envelope.client_id.value_or("")).value_or(no_node.value)},
                      envelope.arrival, ms_to_ns(node.config.linger_ms)};
  if (const auto at = brokers_.find(forwarder.broker); at != brokers_.end())
    forwarder.free_at =
        std::min(at->second.free_at, envelope.arrival + at->second.longest_wait_ns(forwarder.linger_ns));
  return forwarder;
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
    node.brokers.replica_work.note_delay(broker, std::min(now, waiting.due) - committed_at);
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
