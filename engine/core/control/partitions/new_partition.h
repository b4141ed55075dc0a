// Creates partitions: checks the replicas that a client assigns and adds the PartitionRecords.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/core/control/partitions/eligibility.h"
#include "engine/core/control/partitions/marked_brokers.h"
#include "engine/core/control/partitions/replica_placer.h"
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

// The partitions that one topic gets. They have passed all checks.
struct WantedPartitions {
  std::size_t count = 0;
  std::size_t replication_factor = 0;
  std::vector<std::span<const NodeId>> assignment{};  // empty if the client leaves the choice to the controller
};

// Adds the records of one request's new partitions. A request of a few bytes can ask for millions of replicas, and no
// error depends on where they are. So partitions whose records would never be written are only counted.
class NewPartitions {
 public:
  NewPartitions(const HandlerContext& context, bool validate_only, RecordList& records);

  const ReplicaPlacer& placer() const { return placer_; }
  void add(TopicId topic, PartitionIndex first, const WantedPartitions& wanted);
  // The number of partitions for which add() has added no record.
  std::size_t left_out() const { return left_out_; }
  // Whether the records cannot fit into one batch. The caller must then refuse the whole request.
  bool exceed_a_batch() const { return !validate_only_ && left_out_ > 0; }

 private:
  const Eligibility eligibility_;
  const MarkedBrokers demoted_;
  const bool validate_only_;
  RecordList& records_;
  ReplicaPlacer placer_;
  std::size_t left_out_ = 0;
};

}  // namespace hayward::core
