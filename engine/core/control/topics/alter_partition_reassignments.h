// AlterPartitionReassignments (45): starts, changes or cancels reassignments of replicas.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <optional>

#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/control/topics/rule_checks.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"

namespace hayward::core {

// Each partition succeeds or fails on its own. Errors of a partition:
// - unknown_topic_or_partition;
// - no_reassignment_in_progress: there is nothing to cancel;
// - invalid_replica_assignment: the target is invalid, a new replica is on a broker whose directories are all cordoned,
//   or the cancellation needs an unclean election and the topic does not allow it;
// - invalid_replication_factor: the number of replicas would change, but allow_replication_factor_change is false;
// - policy_violation: the request has already changed 10,000 partitions, or the replication factor would fall
//   below hayward.topics.min.replication.factor.
messages::AlterPartitionReassignmentsResponse alter_partition_reassignments(
    const HandlerContext& context, const messages::AlterPartitionReassignmentsRequest& request, RecordList& records);

// The same in steps (node/requests/walk_in_parts.h), for a request with at least one topic. The image must not change
// until the response is encoded.
class ReassignmentChanges {
 public:
  using Request = messages::AlterPartitionReassignmentsRequest;
  using Response = messages::AlterPartitionReassignmentsResponse;
  static constexpr auto list = &Response::responses;
  static constexpr bool repeats_items = true;

  ReassignmentChanges(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  const Request& request_;
  const KeptContext kept_;
  RuleChecks rules_{kept_.get()};
  std::optional<PartitionChanges> changes_;
  ListedPartitions position_;
};

}  // namespace hayward::core
