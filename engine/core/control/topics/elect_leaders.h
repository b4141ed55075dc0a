// ElectLeaders (43): an operator starts preferred or unclean leader elections.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "engine/core/control/partitions/partition_changes.h"
#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/image/topics.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"

namespace hayward::core {

// Top-level error: invalid_request (unknown election type). Errors of a partition: unknown_topic_or_partition,
// election_not_needed (the preferred replica leads already or, for an unclean election, the partition has a leader),
// preferred_leader_not_available, eligible_leaders_not_available. A request without a list of partitions applies to all
// partitions. Its response lists all topics, but only the partitions that needed an election.
messages::ElectLeadersResponse elect_leaders(const HandlerContext& context,
                                             const messages::ElectLeadersRequest& request, RecordList& records);

// The elections of a request without a list, in steps (node/requests/walk_in_parts.h). A preferred election looks only
// at partitions whose leader is not the preferred replica, an unclean election only at partitions without a leader. The
// image must not change until the response is encoded.
class ElectionsEverywhere {
 public:
  using Request = messages::ElectLeadersRequest;
  using Response = messages::ElectLeadersResponse;
  static constexpr auto list = &Response::replica_election_results;

  // The number of topics and partitions to visit; 0 if the request has a list, or an unknown type of election.
  static std::size_t work_of(const Topics& topics, const Request& request);

  ElectionsEverywhere(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response and the records are complete, or when there are too many records.
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  const Request& request_;
  Arena& arena_;
  // A lease can end during the walk. Its fence comes after these elections, so they must not see it.
  std::vector<NodeId> ineligible_at_start_;
  std::vector<TopicOrdinal> listed_;  // the topics in the response, in ascending order
  std::uint32_t next_slot_ = 0;
};

// The same for a request with a list.
class ListedElections {
 public:
  using Request = messages::ElectLeadersRequest;
  using Response = messages::ElectLeadersResponse;
  static constexpr auto list = &Response::replica_election_results;
  static constexpr bool repeats_items = true;

  static bool has_known_type(const Request& request);

  ListedElections(const HandlerContext& context, const Request& request, Arena& arena);
  bool step(const HandlerContext& context, WalkBudget& budget, RecordList& records);

  Response response;

 private:
  void begin_topic(const Request::TopicPartitions& wanted);
  void elect_partition(PartitionIndex index);

  const Request& request_;
  const KeptContext kept_;
  std::optional<PartitionChanges> changes_;
  ListedPartitions position_;
  const Topic* topic_ = nullptr;    // null: it does not exist
  std::string_view no_such_topic_;  // the error text in this case
};

}  // namespace hayward::core
