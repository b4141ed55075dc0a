// ListPartitionReassignments (46): lists the reassignments that are in progress.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <functional>
#include <queue>
#include <tuple>
#include <vector>

#include "engine/core/control/request/context.h"
#include "engine/core/control/request/list_walks.h"
#include "engine/core/image/topics.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/list_partition_reassignments_response.h"

namespace hayward::core {

// A request without a list of topics applies to all topics. The response leaves out unknown partitions and partitions
// without a reassignment.
messages::ListPartitionReassignmentsResponse list_partition_reassignments(
    const HandlerContext& context, const messages::ListPartitionReassignmentsRequest& request);

// The response to a request without a list, in steps (node/requests/walk_in_parts.h). The image must not change until
// the response is encoded.
class AllReassignments {
 public:
  using Request = messages::ListPartitionReassignmentsRequest;
  using Response = messages::ListPartitionReassignmentsResponse;
  static constexpr auto list = &Response::topics;

  AllReassignments(const HandlerContext& context, const Request& request, Arena& arena);
  // Returns true when the response is complete.
  bool step(const HandlerContext& context, WalkBudget& budget);

  Response response;

 private:
  // The partitions are found in the order of their slots, but the response has them by topic and index.
  using Found = std::tuple<TopicOrdinal, PartitionIndex, std::uint32_t>;

  Arena& arena_;
  std::uint32_t next_slot_ = 0;
  std::priority_queue<Found, std::vector<Found>, std::greater<>> found_;
};

// The same for a request with a list. A partition that is listed again is answered again, so the request gets
// policy_violation if such repetitions would make the response much larger than the list of all reassignments.
class ListedReassignments {
 public:
  using Request = messages::ListPartitionReassignmentsRequest;
  using Response = messages::ListPartitionReassignmentsResponse;
  static constexpr auto list = &Response::topics;

  ListedReassignments(const HandlerContext& context, const Request& request, Arena& arena);
  bool step(const HandlerContext& context, WalkBudget& budget);

  Response response;

 private:
  const Request& request_;
  Arena& arena_;
  ListedPartitions position_;
  std::size_t found_ = 0;
  const Topic* topic_ = nullptr;  // null: it does not exist
  bool topic_is_listed_ = false;  // in the response
};

}  // namespace hayward::core
