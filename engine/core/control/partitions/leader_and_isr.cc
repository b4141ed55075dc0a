#include "engine/core/control/partitions/leader_and_isr.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

namespace hayward::core {
namespace {

// The partitions that a change of `brokers` can affect, as ranges that may overlap.
std::vector<PartitionRange> affected_partitions(const ChangedBrokers& brokers, const Topics& topics) {
  std::vector<PartitionRange> ranges;
  for (NodeId broker : brokers.to_remove) ranges.push_back(topics.in_isr_of(broker));
  for (NodeId broker : brokers.unclean_shutdown) {
    ranges.push_back(topics.in_isr_of(broker));
    ranges.push_back(topics.in_elr_of(broker));
  }
  for (NodeId broker : brokers.to_add) ranges.push_back(topics.leaderless_of(broker));
  return ranges;
}

// Iterates over all partitions that are in at least one of several ranges. Visits each partition once, in ascending
// order of slot (the position of a partition in the image).
class UnionIterator {
 public:
  UnionIterator(std::vector<PartitionRange> ranges, std::uint32_t from) : ranges_(std::move(ranges)) {
    for (std::size_t i = 0; i < ranges_.size(); ++i) push(i, from);
  }
  // The slot of the current partition; nullopt after the last one.
  std::optional<std::uint32_t> slot() const {
    return next_.empty() ? std::nullopt : std::optional(static_cast<std::uint32_t>(next_.top() >> 32));
  }
  void advance() {
    for (const std::uint32_t current = *slot(); slot() == current;) {
      const auto range = static_cast<std::uint32_t>(next_.top());
      next_.pop();
      push(range, current + 1);
    }
  }

 private:
  void push(std::size_t range, std::uint32_t from) {
    if (const auto next = ranges_[range].next_slot(from)) next_.push(std::uint64_t{*next} << 32 | range);
  }

  std::vector<PartitionRange> ranges_;
  // For each range that has partitions left: the next slot in the upper half, and the number of the range below it.
  std::priority_queue<std::uint64_t, std::vector<std::uint64_t>, std::greater<>> next_;
};

// Returns the member that stays in the ISR when one operation would remove all members. Without ELR an ISR is never
// empty (invariant C3). The leader stays, because it may have records that the other members lack.
NodeId remaining_member(const Partition& partition) {
  return partition.in_isr(partition.leader) ? partition.leader : partition.isr().front();
}

void elect(const Partition& partition, Election election, PartitionChanges& changes) {
  const Topic& topic = changes.topics().topic_of(partition);
  const Eligibility eligibility(changes.context());
  PartitionChangeBuilder builder(changes.now(partition), topic.id, eligibility, changes.rules_of(topic));
  builder.election(election);
  changes.add(partition, builder);
}

// Calls `visit` for at most `max_partitions` of the partitions in `ranges`, beginning at slot `from` of the image.
// Returns the slot of the next partition, or nullopt after the last one.
template <class Visit>
std::optional<std::uint32_t> visit_slice(std::vector<PartitionRange> ranges, std::uint32_t from,
                                         std::size_t max_partitions, const PartitionChanges& changes, Visit&& visit) {
  UnionIterator partitions(std::move(ranges), from);
  for (std::size_t visited = 0; partitions.slot() && visited < max_partitions; ++visited) {
    visit(changes.topics().at_slot(*partitions.slot()));
    partitions.advance();
  }
  return partitions.slot();
}

}  // namespace

void generate_leader_and_isr_updates(const ChangedBrokers& brokers, PartitionChanges& changes) {
  generate_leader_and_isr_updates(brokers, 0, SIZE_MAX, changes);
}

std::optional<std::uint32_t> generate_leader_and_isr_updates(const ChangedBrokers& brokers, std::uint32_t from,
                                                             std::size_t max_partitions, PartitionChanges& changes) {
  return update_partitions_of(brokers, brokers, from, max_partitions, changes);
}

std::optional<std::uint32_t> update_partitions_of(const ChangedBrokers& group, const ChangedBrokers& brokers,
                                                  std::uint32_t from, std::size_t max_partitions,
                                                  PartitionChanges& changes) {
  return visit_slice(affected_partitions(group, changes.topics()), from, max_partitions, changes,
                     [&](const Partition& partition) { update_leader_and_isr(partition, brokers, changes); });
}

std::optional<std::uint32_t> replace_leaders(const ChangedBrokers& group, const ChangedBrokers& brokers,
                                             std::uint32_t from, std::size_t max_partitions,
                                             PartitionChanges& changes) {
  std::vector<PartitionRange> led;
  for (NodeId broker : group.to_remove) led.push_back(changes.topics().led_by(broker));
  return visit_slice(std::move(led), from, max_partitions, changes,
                     [&](const Partition& partition) { update_leader_and_isr(partition, brokers, changes); });
}

std::optional<std::uint32_t> generate_offline_directory_updates(NodeId broker, std::span<const DirectoryId> directories,
                                                                std::uint32_t from, std::size_t max_partitions,
                                                                PartitionChanges& changes) {
  const NodeId to_remove[] = {broker};
  return visit_slice({changes.topics().in_isr_of(broker)}, from, max_partitions, changes,
                     [&](const Partition& partition) {
                       const DirectoryId* directory = changes.now(partition).directory_of(broker);
                       if (directory == nullptr || std::ranges::find(directories, *directory) == directories.end())
                         return;
                       update_leader_and_isr(partition, {.to_remove = to_remove}, changes);
                     });
}

std::optional<std::uint32_t> finish_reassignments(std::uint32_t from, std::size_t max_partitions,
                                                  PartitionChanges& changes) {
  return visit_slice({changes.topics().reassigning()}, from, max_partitions, changes,
                     [&](const Partition& partition) { update_leader_and_isr(partition, {}, changes); });
}

void update_leader_and_isr(const Partition& partition, const ChangedBrokers& brokers, PartitionChanges& changes) {
  const Partition& now = changes.now(partition);
  const Topic& topic = changes.topics().topic_of(partition);
  const Eligibility eligibility(changes.context(), brokers);
  std::vector<NodeId> isr(now.isr().begin(), now.isr().end());
  std::erase_if(isr, [&](NodeId node) { return brokers.removes(node); });
  const PartitionChangeBuilder::Rules rules = changes.rules_of(topic);
  const bool keeps_last = !rules.elr_enabled;
  if (isr.empty() && !now.isr().empty() && keeps_last) isr.push_back(remaining_member(now));
  PartitionChangeBuilder builder(now, topic.id, eligibility, rules);
  builder.target_isr(isr).election(changes.election_of(topic));
  if (changes.context().config.spread_leaders) {
    builder.spread_leaders([&changes](NodeId node) { return changes.leaderships(node); });
  }
  changes.add(partition, builder);
}

std::optional<std::uint32_t> elect_unclean_leaders(std::uint32_t from, std::size_t max_partitions,
                                                   PartitionChanges& changes) {
  return visit_slice({changes.topics().leaderless()}, from, max_partitions, changes, [&](const Partition& partition) {
    if (changes.election_of(changes.topics().topic_of(partition)) != Election::unclean) return;
    elect(partition, Election::unclean, changes);
  });
}

std::optional<std::uint32_t> elect_preferred_leaders(std::uint32_t from, std::size_t max_partitions,
                                                     PartitionChanges& changes) {
  return visit_slice({changes.topics().imbalanced()}, from, max_partitions, changes,
                     [&](const Partition& partition) { elect(partition, Election::preferred, changes); });
}

}  // namespace hayward::core
