// Creates partitions: checks the replicas that a client assigns and adds the PartitionRecord.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/image/cluster.h"
#include "engine/core/image/record_list.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// Checks that the list is not empty and names only registered brokers, each once. A broker whose log directories are
// all cordoned accepts no new replica, but the replicas in `existing` may stay. If a check fails, returns
// INVALID_REPLICA_ASSIGNMENT with Kafka's text.
std::optional<ApiError> check_replicas(const Cluster& cluster, std::span<const NodeId> replicas,
                                       std::span<const NodeId> existing = {});

// Calls check_replicas() for the replicas that a client lists for a new partition, and compares their number with
// `replication_factor` if there is one. If a check fails, returns INVALID_REPLICA_ASSIGNMENT with Kafka's text.
std::optional<ApiError> check_assignment(const Cluster& cluster, std::span<const NodeId> replicas,
                                         std::optional<std::size_t> replication_factor);

// Text for INVALID_REPLICA_ASSIGNMENT when a client assigns a partition only to inactive brokers.
std::string text_for_inactive_assignment(PartitionIndex index);
// Text for INVALID_REPLICATION_FACTOR when the chosen replicas of a new partition are all inactive.
std::string text_for_inactive_replicas(std::size_t replication_factor);

// Adds the record of a new partition. All active replicas are in its ISR, and the first active replica leads. Returns
// false and adds nothing if no replica is active. A demoted replica leads only if all active replicas are demoted.
// An overdue replica (awaited_brokers.h) counts as active only if all active replicas are overdue.
bool add_partition(const Eligibility& eligibility, const MarkedBrokers& demoted, TopicId topic, PartitionIndex index,
                   std::span<const NodeId> replicas, RecordList& records);

}  // namespace hayward::core
