#include "engine/core/control/partitions/leader_and_isr.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "engine/core/image/slot_union.h"

namespace hayward::core {
namespace {

constexpr std::size_t prefetched_partitions = 16;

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

// Returns the member that stays in the ISR when one operation would remove all members. Without ELR an ISR is never
// empty (invariant C3). The leader stays, because it may have records that the other members lack.
// But Kafka would have removed a stopping broker earlier, so the partition must not depend on its return.
NodeId remaining_member(const Partition& partition, const Eligibility& eligibility) {
  return std::ranges::min(partition.isr(), {}, [&](NodeId node) {
    return std::pair(eligibility.is_stopping(node), node != partition.leader);
  });
}

// In a large cluster, the partitions of a few brokers are far apart in memory, and most belong to different topics. A
// change reads the partition, its entry in the topic, and the topic's first partition (PartitionChanges::rules_of), and
// each read needs the one before it. So the processor can only overlap the reads of different partitions.
void prefetch(std::span<const Partition* const> partitions, const Topics& topics) {
  std::array<const Topic*, prefetched_partitions> owners{};
  for (const Partition* partition : partitions) partition->prefetch();
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    owners[i] = &topics.topic_of(*partitions[i]);
    const std::vector<std::uint32_t>& slots = owners[i]->slots;
    __builtin_prefetch(slots.data());
    __builtin_prefetch(&slots[std::min(static_cast<std::size_t>(partitions[i]->index.value), slots.size() - 1)]);
  }
  for (std::size_t i = 0; i < partitions.size(); ++i) topics.at_slot(owners[i]->slots.front()).prefetch();
}

// Calls `visit` for at most `max_partitions` of the partitions in `ranges`, beginning at slot `from` of the image.
// Returns the slot of the next partition, or nullopt after the last one.
template <class Visit>
std::optional<std::uint32_t> visit_slice(const std::vector<PartitionRange>& ranges, std::uint32_t from,
                                         std::size_t max_partitions, const PartitionChanges& changes, Visit&& visit) {
  SlotUnion slots;
  for (const PartitionRange& range : ranges) slots.add(range.slots(), from);
  std::optional<std::uint32_t> slot = slots.next();
  while (slot && max_partitions > 0) {
    std::array<const Partition*, prefetched_partitions> group{};
    std::size_t count = 0;
    for (; slot && count < std::min(group.size(), max_partitions); slot = slots.next())
      group[count++] = &changes.topics().at_slot(*slot);
    max_partitions -= count;
    prefetch(std::span(group).first(count), changes.topics());
    for (const Partition* partition : std::span(group).first(count)) visit(*partition);
  }
  return slot;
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
  return visit_slice(led, from, max_partitions, changes,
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

// This runs for each partition of a fenced broker, and calls dozens of small functions.
[[gnu::flatten]] void update_leader_and_isr(const Partition& partition, const ChangedBrokers& brokers,
                                            PartitionChanges& changes) {
  const Partition& now = changes.now(partition);
  const Topic& topic = changes.topics().topic_of(partition);
  const Eligibility eligibility(changes.context(), brokers);
  const PartitionChangeBuilder::Rules rules = changes.rules_of(topic);
  const bool keeps_last = !rules.elr_enabled;
  PartitionChangeBuilder builder(now, topic.id, eligibility, rules);
  builder.remove_from_isr([&](NodeId node) { return brokers.removes(node) || eligibility.is_stopping(node); })
      .election(changes.election_of(topic));
  if (builder.isr_is_empty() && !now.isr().empty() && keeps_last)
    builder.target_isr(std::array{remaining_member(now, eligibility)});
  if (changes.context().config.spread_leaders) {
    builder.spread_leaders([&changes](NodeId node) { return changes.leaderships(node); });
  }
  changes.add(partition, builder);
}

bool elect_leader(const Partition& partition, Election election, PartitionChanges& changes) {
  const Topic& topic = changes.topics().topic_of(partition);
  const Eligibility eligibility(changes.context());
  PartitionChangeBuilder builder(changes.now(partition), topic.id, eligibility, changes.rules_of(topic));
  builder.election(election);
  if (election == Election::hand_over && changes.context().config.spread_leaders) {
    builder.spread_leaders([&changes](NodeId node) { return changes.leaderships(node); });
  }
  return changes.add(partition, builder);
}

std::optional<std::uint32_t> elect_unclean_leaders(std::uint32_t from, std::size_t max_partitions,
                                                   PartitionChanges& changes) {
  return visit_slice({changes.topics().leaderless()}, from, max_partitions, changes, [&](const Partition& partition) {
    if (changes.election_of(changes.topics().topic_of(partition)) != Election::unclean) return;
    elect_leader(partition, Election::unclean, changes);
  });
}

bool elect_preferred_leader(const Partition& partition, PartitionChanges& changes) {
  // Any election replaces a stopping leader, also if the preferred replica cannot lead.
  const bool was_stopping = Eligibility(changes.context()).is_stopping(changes.now(partition).leader);
  return elect_leader(partition, Election::requested, changes) &&
         (!was_stopping || changes.now(partition).has_preferred_leader());
}

bool LeaderScan::can_move(const Partition& partition, const PartitionChanges& changes) const {
  const Eligibility eligibility(changes.context());
  return std::ranges::any_of(partition.isr(), [&](NodeId node) {
    return (election_ == Election::hand_over || node == partition.replicas().front()) && !changes.demoted().has(node) &&
           eligibility.may_lead(partition, node) && !eligibility.is_awaited(node);
  });
}

bool LeaderScan::advance(std::size_t max_partitions, PartitionChanges& changes) {
  const Topics& topics = changes.topics();
  if (next_slot_) {
    std::vector<PartitionRange> ranges;
    if (election_ == Election::preferred) ranges.push_back(topics.imbalanced());
    else
      for (const NodeId broker : changes.demoted().all()) ranges.push_back(topics.led_by(broker));
    next_slot_ = visit_slice(ranges, *next_slot_, max_partitions, changes, [&](const Partition& partition) {
      if (can_move(partition, changes)) found_.emplace_back(topics.topic_of(partition).id, partition.index);
    });
  }
  if (next_slot_ && found_.size() < max_partitions) return false;
  for (; max_partitions > 0 && !found_.empty(); --max_partitions, found_.pop_front()) {
    const Partition* partition = topics.partition(found_.front().first, found_.front().second);
    if (partition != nullptr && can_move(*partition, changes)) elect_leader(*partition, election_, changes);
  }
  if (next_slot_ || !found_.empty()) return false;
  next_slot_ = 0;
  return true;
}

}  // namespace hayward::core
