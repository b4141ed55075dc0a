// See successor_reader.h.
#include "tools/commands/replicas/kafka/successor_reader.h"

#include <map>
#include <string_view>
#include <utility>

#include "schemas/broker_messages/describe_topic_partitions_request.h"
#include "schemas/broker_messages/describe_topic_partitions_response.h"

namespace hayward::tools::replicas {
namespace {

using broker_messages::DescribeTopicPartitionsRequest;
using broker_messages::DescribeTopicPartitionsResponse;

Nodes successors_of(const DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition& partition) {
  Nodes found;
  for (const std::int32_t id : partition.isr_nodes) found.push_back(NodeId{id});
  if (found.empty()) found.assign(partition.eligible_leader_replicas.begin(), partition.eligible_leader_replicas.end());
  if (found.empty()) found.assign(partition.last_known_elr.begin(), partition.last_known_elr.end());
  return found;
}

}  // namespace

std::vector<Nodes> ask_for_successors(Connection& broker, const std::vector<PartitionRef>& partitions) {
  using Place = std::pair<std::string_view, PartitionIndex>;
  std::vector<Nodes> answers(partitions.size());
  std::map<Place, Nodes*> wanted;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    wanted[{partitions[i].topic->name, partitions[i].partition->index}] = &answers[i];
  while (!wanted.empty()) {
    const Place first = wanted.begin()->first;
    Arena arena;
    DescribeTopicPartitionsRequest request;
    request.cursor = DescribeTopicPartitionsRequest::Cursor{first.first, first.second};
    std::string_view previous;
    for (const auto& [place, answer] : wanted) {
      if (std::exchange(previous, place.first) != place.first) request.topics.push_back(arena).name = place.first;
    }
    const auto response = broker.ask<DescribeTopicPartitionsResponse>(request, 0);
    for (const auto& topic : response.topics) {
      if (topic.error_code == ErrorCode::unknown_topic_or_partition) continue;  // it was deleted a moment ago
      check(topic.error_code, std::nullopt, "Describe on the topics");
      for (const auto& each : topic.partitions) {
        const auto found = wanted.find({topic.name.value_or(""), each.partition_index});
        if (found != wanted.end()) *found->second = successors_of(each);
      }
    }
    if (!response.next_cursor) break;
    const Place next{response.next_cursor->topic_name, response.next_cursor->partition_index};
    if (next <= first) throw Unavailable(broker.address() + ": its list of partitions does not advance");
    wanted.erase(wanted.begin(), wanted.lower_bound(next));
  }
  return answers;
}

}  // namespace hayward::tools::replicas
