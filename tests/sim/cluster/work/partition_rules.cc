#include "tests/sim/cluster/work/partition_rules.h"

#include <algorithm>
#include <utility>

namespace hayward::sim {
namespace {

NodeSet target_of(const core::Partition& partition) {
  NodeSet target = set_of(partition.replicas());
  for (const NodeId node : partition.removing_replicas()) target.erase(node);
  return target;
}

}  // namespace

std::string name_of(const FreshReplay& fresh, const PartitionKey& key) {
  return fresh.image().topics().find(key.topic)->name + " partition " + std::to_string(key.index.value);
}

void PartitionRules::changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
  if (before == nullptr) return check_new_partition(key, after);
  // If a topic allows unclean elections, the cancellation of a reassignment may put any replica into the ISR.
  const bool may_be_unclean =
      before->is_reassigning() && !after.is_reassigning() && name_of(fresh_, key).starts_with(risky_topics);
  if (after.has_leader() || may_be_unclean) electable_.erase(key);
  if (fresh_.image().features().elr_enabled() && !after.has_leader() && after.in_isr(before->leader))
    judge_.report("C24: " + name_of(fresh_, key) + " loses its leader, but keeps it in the ISR, which hides the ELR");
  if (before->is_reassigning() || after.is_reassigning()) check_reassignment(key, *before, after);
}

void PartitionRules::check_new_partition(const PartitionKey& key, const core::Partition& partition) {
  const core::Partition& first = *fresh_.partition({key.topic, PartitionIndex{0}});
  if (first.is_reassigning()) story_.count("partition added during a reassignment");
  if (partition.replicas().size() != target_of(first).size())
    judge_.report("C25: " + name_of(fresh_, key) + " is created with another replication factor than partition 0");
}

void PartitionRules::check_reassignment(const PartitionKey& key, const core::Partition& before,
                                        const core::Partition& after) {
  if (!before.is_reassigning()) originals_[key] = set_of(before.replicas());
  NodeSet& original = originals_[key];
  const NodeSet target = target_of(after);
  if (after.is_reassigning()) {
    if (!before.is_reassigning() || target == target_of(before)) return;
    story_.count("reassignment with a new target");
    // As in Kafka, if the new target has replicas to add, those that only an earlier target has added count as
    // original.
    if (std::ranges::includes(original, target)) return;
    for (const NodeId node : after.removing_replicas()) original.insert(node);
    return;
  }
  story_.count("C25");
  if (target == original) story_.count("cancelled reassignment");
  const std::string& topic = fresh_.image().topics().find(key.topic)->name;
  if (target != original && !targets_[{topic, key.index}].contains(target))
    judge_.report("C25: the reassignment of " + name_of(fresh_, key) +
                  " ends with neither its original replicas nor a requested target");
  originals_.erase(key);
}

bool PartitionRules::may_have_restarted(NodeId broker) const {
  const auto asked = registering_.find(broker);
  const BrokerView::Broker* known = judge_.committed().broker(broker);
  return asked != registering_.end() && (known == nullptr || known->unfenced_at < asked->second);
}

void PartitionRules::check_directories() {
  const core::Topics& topics = fresh_.image().topics();
  for (const auto& [id, broker] : fresh_.image().cluster().brokers()) {
    if (broker.log_dirs.size() != 1) continue;  // the brokers of the workload have two, until one fails
    story_.count("C27");
    for (const core::Partition& partition : topics.led_by(id)) {
      const PartitionKey key{topics.topic_of(partition).id, partition.index};
      if (broker.has_online_dir(*partition.directory_of(id))) continue;
      judge_.report("C27: broker " + std::to_string(id.value) + " leads " + name_of(fresh_, key) +
                    " in a failed directory");
    }
  }
}

void PartitionRules::committed() {
  check_directories();
  const core::Topics& topics = fresh_.image().topics();
  std::map<PartitionKey, NodeSet> earlier = std::exchange(electable_, {});
  for (const core::Partition& partition : topics.leaderless()) {
    const PartitionKey key{topics.topic_of(partition).id, partition.index};
    NodeSet& electable = electable_[key] = set_of(partition.isr());
    electable.insert(partition.elr().begin(), partition.elr().end());
    // Without ELR, fenced brokers leave the ISR, except the last one. A request between two slices of their fencing can
    // take the leader away before that.
    if (!fresh_.image().features().elr_enabled() && !partition.isr().empty()) continue;
    for (const NodeId node : earlier[key]) {
      story_.count("C24");
      if (electable.contains(node) || !partition.is_replica(node) || may_have_restarted(node)) continue;
      judge_.report("C24: " + name_of(fresh_, key) + " has no leader, and broker " + std::to_string(node.value) +
                    " can no longer be elected, although it has all records");
    }
  }
}

}  // namespace hayward::sim
