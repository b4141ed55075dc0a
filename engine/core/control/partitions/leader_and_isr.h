// Updates leaders and ISRs after a change of brokers: fencing, unfencing, shutdown, unregistration or offline
// directories. These functions look only at the affected partitions, which the image has indexed by broker.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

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
// The same for partitions that their preferred replica does not lead, although it could.
std::optional<std::uint32_t> elect_preferred_leaders(std::uint32_t from, std::size_t max_partitions,
                                                     PartitionChanges& changes);
// The same for partitions that a demoted broker leads, if another replica can take over and would learn of that.
std::optional<std::uint32_t> replace_demoted_leaders(std::uint32_t from, std::size_t max_partitions,
                                                     PartitionChanges& changes);

// Returns false if nothing changes.
bool elect_leader(const Partition& partition, Election election, PartitionChanges& changes);
// For a request. Returns false if the preferred replica is not available.
bool elect_preferred_leader(const Partition& partition, PartitionChanges& changes);

}  // namespace hayward::core
