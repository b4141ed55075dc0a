#include "engine/core/control/topics/list_partition_reassignments.h"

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

void list_topic(const HandlerContext& context,
                const ListPartitionReassignmentsRequest::ListPartitionReassignmentsTopics& wanted,
                ListPartitionReassignmentsResponse& response) {
  const Topics& topics = context.image.topics();
  const Topic* topic = topics.find(wanted.name);
  if (topic == nullptr) return;
  TopicAnswer answer;
  answer.name = topic->name;
  for (PartitionIndex index : wanted.partition_indexes) {
    const Partition* partition = topics.partition(*topic, index);
    if (partition != nullptr && partition->is_reassigning()) add(context.arena, *partition, answer);
  }
  if (!answer.partitions.empty()) response.topics.push_back(context.arena, answer);
}

}  // namespace

ListPartitionReassignmentsResponse list_partition_reassignments(const HandlerContext& context,
                                                                const ListPartitionReassignmentsRequest& request) {
  ListPartitionReassignmentsResponse response;
  response.error_message = std::nullopt;
  if (request.topics.is_null()) {
    AllReassignments all(context, request, context.arena);
    WalkBudget unlimited(SIZE_MAX);
    all.step(context, unlimited);
    return all.response;
  }
  for (const auto& wanted : request.topics) list_topic(context, wanted, response);
  return response;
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
