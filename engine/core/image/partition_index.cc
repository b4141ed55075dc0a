// Updates the indexes when a partition changes. Only the sets that the partition enters or leaves are changed. See
// partition_index.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/partition_index.h"

#include <span>
#include <vector>

namespace hayward::core {
namespace {

using Nodes = std::span<const NodeId>;

// Returns a list that contains only `node`, or an empty list if `node` is no_node.
Nodes as_list(const NodeId& node) { return node == no_node ? Nodes() : Nodes(&node, 1); }

void set_membership(SlotSet& set, std::uint32_t slot, bool was, bool is) {
  if (was == is) return;
  if (is) set.insert(slot);
  else set.erase(slot);
}

bool is_healthy(const Partition& p) {
  return p.has_leader() && p.has_preferred_leader() && p.elr().empty() && !p.is_reassigning() &&
         std::ranges::equal(p.isr(), p.replicas());
}

[[gnu::noinline]] std::vector<NodeId> copying_replicas(const Partition& p) {
  std::vector<NodeId> nodes;
  for (const NodeId node : p.adding_replicas()) {
    if (!p.in_isr(node)) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace

PartitionIndexes::Broker& PartitionIndexes::find_or_add(NodeId id) {
  Broker* found = by_id_.find(brokers_, id);
  return found != nullptr ? *found : brokers_[id];
}

void PartitionIndexes::update_members(std::uint32_t slot, SlotSet Broker::* set, std::span<const NodeId> before,
                                      std::span<const NodeId> now) {
  for (NodeId node : before) {
    if (Partition::contains(now, node)) continue;
    Broker* sets = by_id_.find(brokers_, node);
    if (sets == nullptr) continue;
    (sets->*set).erase(slot);
    if (!sets->empty()) continue;
    by_id_.forget(node);
    brokers_.erase(node);
  }
  for (NodeId node : now) {
    if (!Partition::contains(before, node)) (find_or_add(node).*set).insert(slot);
  }
}

[[gnu::flatten, gnu::noinline]] void PartitionIndexes::update(std::uint32_t slot, const Partition* before,
                                                              const Partition* now) {
  // Most partitions of a new topic or a snapshot need only one lookup for each replica.
  if (before == nullptr && is_healthy(*now)) {
    for (const NodeId node : now->replicas()) {
      Broker& sets = find_or_add(node);
      if (node == now->leader) sets.leads.insert(slot);
      sets.in_isr.insert(slot);
      sets.replica.insert(slot);
    }
    ++replica_changes_;
    return;
  }
  static const Partition none{};
  const Partition& a = before ? *before : none;
  const Partition& b = now ? *now : none;
  if (a.leader != b.leader) {
    update_members(slot, &Broker::leads, as_list(a.leader), as_list(b.leader));
    if (before != nullptr && b.has_leader()) ++leader_changes_;
  }
  update_members(slot, &Broker::in_isr, a.isr(), b.isr());
  if (!std::ranges::equal(a.replicas(), b.replicas())) {
    update_members(slot, &Broker::replica, a.replicas(), b.replicas());
    ++replica_changes_;
  }
  update_members(slot, &Broker::in_elr, a.elr(), b.elr());
  if (!a.has_leader() || !b.has_leader()) {
    update_members(slot, &Broker::leaderless, a.has_leader() ? Nodes() : a.replicas(),
                   b.has_leader() ? Nodes() : b.replicas());
  }
  if (a.is_reassigning() || b.is_reassigning())
    update_members(slot, &Broker::copying, copying_replicas(a), copying_replicas(b));
  set_membership(leaderless_, slot, before && !a.has_leader(), now && !b.has_leader());
  set_membership(imbalanced_, slot, before && !a.has_preferred_leader(), now && !b.has_preferred_leader());
  set_membership(reassigning_, slot, before && a.is_reassigning(), now && b.is_reassigning());
}

const PartitionIndexes::Broker& PartitionIndexes::broker(NodeId id) const {
  static const Broker none;
  const Broker* found = by_id_.find(brokers_, id);
  return found != nullptr ? *found : none;
}

std::size_t PartitionIndexes::heap_bytes() const {
  std::size_t bytes = leaderless_.heap_bytes() + imbalanced_.heap_bytes() + reassigning_.heap_bytes();
  for (const auto& [id, broker] : brokers_) {
    bytes += sizeof(id) + sizeof(broker) + broker.leads.heap_bytes() + broker.in_isr.heap_bytes() +
             broker.replica.heap_bytes() + broker.in_elr.heap_bytes() + broker.leaderless.heap_bytes() +
             broker.copying.heap_bytes();
  }
  return bytes;
}

}  // namespace hayward::core
