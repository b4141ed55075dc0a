// Updates leaders and ISRs after a change of brokers: fencing, unfencing, shutdown, unregistration or offline
// directories. These functions look only at the affected partitions, which the image has indexed by broker.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>

#include "engine/core/control/partitions/partition_changes.h"

namespace hayward::core {

// Adds a change record for every partition that `brokers` affects: partitions with a removed broker in the ISR or ELR,
// and partitions without a leader that have a replica on a newly unfenced broker. Each partition gets one record for
// all brokers together.
void generate_leader_and_isr_updates(const ChangedBrokers& brokers, PartitionChanges& changes);

// Like generate_leader_and_isr_updates() above, but in slices. One call looks at no more than `max_partitions`
// partitions, beginning at slot `from` (the position of a partition in the image). The first call begins at slot 0.
// Returns the slot where the next call begins, or nullopt after the last partition. The caller must replay the new
// records before the next call.
std::optional<std::uint32_t> generate_leader_and_isr_updates(const ChangedBrokers& brokers, std::uint32_t from,
                                                             std::size_t max_partitions, PartitionChanges& changes);

// The same, but only for the partitions of `group`, which is a part of `brokers`.
std::optional<std::uint32_t> update_partitions_of(const ChangedBrokers& group, const ChangedBrokers& brokers,
                                                  std::uint32_t from, std::size_t max_partitions,
                                                  PartitionChanges& changes);

// The same, but only for the partitions that one of `group.to_remove` leads.
std::optional<std::uint32_t> replace_leaders(const ChangedBrokers& group, const ChangedBrokers& brokers,
                                             std::uint32_t from, std::size_t max_partitions, PartitionChanges& changes);

// Removes `broker` from the ISR and leadership of the partitions that it stores in one of `directories`, because these
// directories are offline. Works in slices like generate_leader_and_isr_updates.
std::optional<std::uint32_t> generate_offline_directory_updates(NodeId broker, std::span<const DirectoryId> directories,
                                                                std::uint32_t from, std::size_t max_partitions,
                                                                PartitionChanges& changes);

// Finishes every reassignment whose new replicas are all in the ISR. Works in slices like
// generate_leader_and_isr_updates.
std::optional<std::uint32_t> finish_reassignments(std::uint32_t from, std::size_t max_partitions,
                                                  PartitionChanges& changes);

// Updates leader and ISR of one partition.
void update_leader_and_isr(const Partition& partition, const ChangedBrokers& brokers, PartitionChanges& changes);

// Periodic work: elects leaders for partitions that have none, if their topic allows unclean elections. Works in slices
// like generate_leader_and_isr_updates.
std::optional<std::uint32_t> elect_unclean_leaders(std::uint32_t from, std::size_t max_partitions,
                                                   PartitionChanges& changes);

// Gives partitions to their preferred replicas, or takes them from demoted brokers, if the new leader would learn of
// that. Consumers can stall if leaders change again and again, so as in Kafka, a batch is written only when it is full.
class LeaderScan {
 public:
  // `election` is `preferred` or `hand_over`.
  explicit LeaderScan(Election election) : election_(election) {}
  // Looks at no more than `max_partitions`, and changes no more. Returns true at the end; the next call begins anew.
  bool advance(std::size_t max_partitions, PartitionChanges& changes);

 private:
  bool can_move(const Partition& partition, const PartitionChanges& changes) const;

  Election election_;
  std::optional<std::uint32_t> next_slot_ = 0;
  std::deque<std::pair<TopicId, PartitionIndex>> found_;
};

// Returns false if nothing changes.
bool elect_leader(const Partition& partition, Election election, PartitionChanges& changes);
// For a request. Returns false if the preferred replica is not available.
bool elect_preferred_leader(const Partition& partition, PartitionChanges& changes);

}  // namespace hayward::core
