#include "engine/core/control/topics/list_partition_reassignments.h"

#include <utility>

#include "engine/core/control/request/error_responses.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

using messages::ListPartitionReassignmentsRequest;
using messages::ListPartitionReassignmentsResponse;
using TopicAnswer = ListPartitionReassignmentsResponse::OngoingTopicReassignment;

void add(Arena& arena, const Partition& partition, TopicAnswer& topic) {
  auto& item = topic.partitions.push_back(arena);
  item.partition_index = partition.index;
  item.replicas = Array<NodeId>(partition.replicas());
  item.adding_replicas = Array<NodeId>(partition.adding_replicas());
  item.removing_replicas = Array<NodeId>(partition.removing_replicas());
}

}  // namespace

ListPartitionReassignmentsResponse list_partition_reassignments(const HandlerContext& context,
                                                                const ListPartitionReassignmentsRequest& request) {
  WalkBudget unlimited(SIZE_MAX);
  if (request.topics.is_null()) {
    AllReassignments all(context, request, context.arena);
    all.step(context, unlimited);
    return all.response;
  }
  ListedReassignments listed(context, request, context.arena);
  listed.step(context, unlimited);
  return listed.response;
}

ListedReassignments::ListedReassignments(const HandlerContext&, const Request& request, Arena& arena)
    : request_(request), arena_(arena) {
  response.error_message = std::nullopt;
}

bool ListedReassignments::step(const HandlerContext& context, WalkBudget& budget) {
  using Wanted = Request::ListPartitionReassignmentsTopics;
  const Topics& topics = context.image.topics();
  const auto begin_topic = [&](const Wanted& wanted) {
    topic_ = topics.find(wanted.name);
    topic_is_listed_ = false;
  };
  const bool is_complete = position_.walk(
      request_.topics, &Wanted::partition_indexes, budget, begin_topic, [&](const Wanted&, PartitionIndex index) {
        const Partition* partition = topic_ == nullptr ? nullptr : topics.partition(*topic_, index);
        if (partition == nullptr || !partition->is_reassigning()) return;
        if (!std::exchange(topic_is_listed_, true)) response.topics.push_back(arena_).name = topic_->name;
        add(arena_, *partition, response.topics[response.topics.size() - 1]);
        ++found_;
      });
  if (found_ <= topics.reassigning().size() + max_records_per_user_operation) return is_complete;
  response = error_response(request_, ErrorCode::policy_violation, arena_);
  return true;
}

AllReassignments::AllReassignments(const HandlerContext&, const Request&, Arena& arena) : arena_(arena) {
  response.error_message = std::nullopt;
}

bool AllReassignments::step(const HandlerContext& context, WalkBudget& budget) {
  const Topics& topics = context.image.topics();
  while (const auto slot = topics.reassigning().next_slot(next_slot_)) {
    if (budget.spent()) return false;
    budget.charge(1);
    next_slot_ = *slot + 1;
    found_.emplace(topics.at_slot(*slot).topic, topics.at_slot(*slot).index, *slot);
  }
  for (; !found_.empty(); found_.pop()) {
    if (budget.spent()) return false;
    budget.charge(1);
    const Partition& partition = topics.at_slot(std::get<2>(found_.top()));
    const std::string_view name = topics.topic_of(partition).name;
    auto& listed = response.topics;
    if (listed.empty() || listed[listed.size() - 1].name != name) listed.push_back(arena_).name = name;
    add(arena_, partition, listed[listed.size() - 1]);
  }
  return true;
}

}  // namespace hayward::core
