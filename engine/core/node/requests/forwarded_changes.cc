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
// Older delays say nothing about the load of the broker's machine.
constexpr std::int64_t delays_valid_ns = ms_to_ns(10'000);
// What one of many partitions can cost a broker on a loaded machine.
constexpr std::int64_t partition_ns = ms_to_ns(10);
// The work on even one partition includes syncs, so on a busy disk it outlasts a linger. A deletion has the most syncs,
// because the broker also rewrites its checkpoint files.
constexpr std::int64_t least_work_ns = ms_to_ns(50), least_deletion_ns = ms_to_ns(100);
// Without a limit, one huge change would slow down all others for minutes.
constexpr std::int64_t longest_backlog_ns = ms_to_ns(5000);

void add_work(MonoTime& free_at, std::uint64_t partitions, std::int64_t least_ns, MonoTime now) {
  const auto counted =
      static_cast<std::int64_t>(std::min<std::uint64_t>(partitions, longest_backlog_ns / partition_ns));
  free_at = std::clamp(std::max(free_at, now) + counted * partition_ns, now + least_ns, now + longest_backlog_ns);
}

}  // namespace

// Java's linger is followed by a commit, which takes about as long again on an overloaded machine.
std::int64_t BrokerWork::Delays::longest_wait_ns(std::int64_t linger_ns) const {
  return std::clamp(6 * slowness_ns, linger_ns, 2 * linger_ns);
}

void BrokerWork::follow(const NodeState& node, MonoTime now) {
  const PartitionIndexes& indexes = node.image.topics().indexes();
  if (!node.image_work.idle()) return;
  if (const std::uint64_t moved = indexes.leader_changes() - std::exchange(leader_changes_, indexes.leader_changes()))
    add_work(all_free_at_, moved, least_work_ns, now);
  if (std::exchange(replica_changes_, indexes.replica_changes()) == indexes.replica_changes()) return;
  auto next = brokers_.begin();
  for (const auto& [id, sets] : indexes.brokers()) next = std::next(brokers_.try_emplace(next, id));
  for (auto at = brokers_.begin(); at != brokers_.end();) {
    auto& [id, broker] = *at;
    const auto replicas = static_cast<std::int64_t>(indexes.broker(id).replica.size());
    if (const std::int64_t gained = replicas - std::exchange(broker.replicas, replicas); gained != 0) {
      // On an overloaded machine, a new log can take as long as a deletion.
      const auto new_log_ns = std::clamp(12 * broker.delays.at(now).slowness_ns, least_work_ns, least_deletion_ns);
      const auto changed = static_cast<std::uint64_t>(std::abs(gained));
      add_work(broker.free_at, changed, gained > 0 ? new_log_ns : least_deletion_ns, now);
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
  return {id, std::min(std::max(at->second.free_at, all_free_at_), latest), linger_ns};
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
      else node.waiting.add(waiting.forwarder ? WaitFor::turn : WaitFor::broker_turn, std::move(waiting));
      return true;
    });
  }
  return next;
}

}  // namespace hayward::core
