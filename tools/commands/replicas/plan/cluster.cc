// See cluster.h.
#include "tools/commands/replicas/plan/cluster.h"

#include <algorithm>
#include <cstdlib>

namespace hayward::tools::replicas {
namespace {

Nodes without(Nodes nodes, const Nodes& unwanted) {
  std::erase_if(nodes, [&](NodeId node) { return contains(unwanted, node); });
  return nodes;
}

// Brokers do not name the volume of a directory, so two directories count as one volume if their sizes and their free
// space agree. The blank disks of a new broker agree too, and taking them for one would hide most of its space. If they
// are one volume after all, this shows as soon as the first data arrives.
bool share_volume(const Directory& a, const Directory& b) {
  if (a.total_bytes != b.total_bytes || a.total_bytes <= 0) return false;
  const std::int64_t noise = std::min<std::int64_t>(64 << 20, a.total_bytes / 200);  // writes between two readings
  const bool is_blank = a.log_bytes + b.log_bytes <= noise && a.total_bytes - a.free_bytes < a.total_bytes / 10;
  return !is_blank && std::abs(a.free_bytes - b.free_bytes) <= noise;
}

template <class Items, class Key, class Projection>
const typename Items::value_type* find_sorted(const Items& items, const Key& key, Projection projection) {
  const auto at = std::ranges::lower_bound(items, key, std::less<>{}, projection);
  return at != items.end() && std::invoke(projection, *at) == key ? &*at : nullptr;
}

}  // namespace

bool contains(const Nodes& nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

bool Broker::is_cordoned() const {
  return std::ranges::any_of(directories, &Directory::cordoned) &&
         std::ranges::all_of(directories, [](const Directory& each) { return each.cordoned || !each.online; });
}

std::size_t Broker::volume_of(std::size_t directory) const {
  for (std::size_t other = 0; other < directory; ++other) {
    if (share_volume(directories[other], directories[directory])) return volume_of(other);
  }
  return directory;
}

Nodes Partition::target() const { return without(replicas, removing); }
Nodes Partition::origin() const { return without(replicas, adding); }

bool Partition::can_cancel() const {
  return std::ranges::any_of(origin(), [this](NodeId replica) { return contains(isr, replica); });
}

const Copy* Partition::copy_on(NodeId broker) const {
  const auto at = std::ranges::find(copies, broker, &Copy::broker);
  return at == copies.end() ? nullptr : &*at;
}

std::int64_t Partition::bytes() const {
  if (const Copy* of_leader = copy_on(leader)) return of_leader->bytes;
  return copies.empty() ? 0 : std::ranges::max(copies, {}, &Copy::bytes).bytes;
}

std::int64_t Partition::bytes_left(NodeId new_replica) const {
  const Copy* copy = copy_on(new_replica);
  return contains(isr, new_replica) ? 0 : std::max<std::int64_t>(0, bytes() - (copy == nullptr ? 0 : copy->bytes));
}

const Partition* Topic::find(PartitionIndex index) const { return find_sorted(partitions, index, &Partition::index); }
const Broker* Cluster::find(NodeId broker) const { return find_sorted(brokers, broker, &Broker::id); }
const Topic* Cluster::find(std::string_view topic) const { return find_sorted(topics, topic, &Topic::name); }

bool Cluster::is_registered(NodeId broker) const {
  const Broker* found = find(broker);
  return found != nullptr && found->state != Broker::State::unregistered;
}

std::string PartitionRef::name() const { return topic->name + "-" + std::to_string(partition->index.value); }

std::vector<PartitionRef> moving_partitions(const Cluster& cluster) {
  std::vector<PartitionRef> moving;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      if (partition.is_moving()) moving.push_back({&topic, &partition});
    }
  }
  return moving;
}

std::set<NodeId> brokers_with_replicas(const Cluster& cluster) {
  std::set<NodeId> brokers;
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions)
      brokers.insert(partition.replicas.begin(), partition.replicas.end());
  }
  return brokers;
}

bool is_mark_outdated(const Cluster& cluster, const Broker& broker) {
  return broker.draining && broker.state == Broker::State::unregistered &&
         !brokers_with_replicas(cluster).contains(broker.id);
}

bool is_left_over(const Broker& broker, const std::set<NodeId>& with_replicas) {
  return broker.state == Broker::State::fenced && !with_replicas.contains(broker.id);
}

}  // namespace hayward::tools::replicas
