// Reads the partitions of all topics, and their moves.
//
// One response for everything is the fastest way, but a response may have at most 64 MiB, and must come in time. If it
// fails, the reader lists the names of the topics, which needs Kafka 4.1, and asks for them in parts. Each topic then
// comes whole from one response, so one that changes meanwhile is never a mix of two states. DescribeTopicPartitions
// would be slower: a broker sorts all names for every 2,000 partitions.
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "schemas/broker_messages/describe_topic_partitions_request.h"
#include "schemas/broker_messages/describe_topic_partitions_response.h"
#include "schemas/broker_messages/list_config_resources_request.h"
#include "schemas/broker_messages/list_config_resources_response.h"
#include "schemas/broker_messages/metadata_request.h"
#include "schemas/broker_messages/metadata_response.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/list_partition_reassignments_response.h"
#include "tools/commands/replicas/kafka/reader.h"
#include "tools/commands/replicas/kafka/requests.h"

namespace hayward::tools::replicas {
namespace {

using broker_messages::DescribeTopicPartitionsRequest;
using broker_messages::DescribeTopicPartitionsResponse;
using broker_messages::ListConfigResourcesRequest;
using broker_messages::MetadataRequest;
using broker_messages::MetadataResponse;
using messages::ListPartitionReassignmentsRequest;
using messages::ListPartitionReassignmentsResponse;

constexpr std::int16_t metadata_version = 12, first_list_with_topics = 1;
constexpr std::size_t most_bytes_at_once = 32 << 20, bytes_in_one_part = 8 << 20;
constexpr std::size_t topics_in_first_part = 256, most_topics_in_one_part = 4096, moves_in_one_part = 50'000;

Nodes nodes_of(const Array<NodeId>& ids) { return {ids.begin(), ids.end()}; }
Nodes nodes_of(const Array<std::int32_t>& ids) {
  Nodes nodes;
  nodes.reserve(ids.size());
  for (const std::int32_t id : ids) nodes.emplace_back(id);
  return nodes;
}

// Returns nothing if the broker still answers, so that a smaller request may succeed.
template <class Response, class Request>
std::optional<Response> try_large(Connection& broker, const Request& request, std::int16_t version) {
  broker.peer();
  try {
    return broker.call<Response>(request, version);
  } catch (const Unavailable&) {
    broker.peer();
    return std::nullopt;
  }
}

// Metadata does not name a leader that lacks the listener. It is one of the unlisted brokers in the ISR. If there are
// several, nothing tells which, and a controller prefers the first replica.
NodeId unlisted_leader(const Partition& partition, const Nodes& listed) {
  const auto leader = std::ranges::find_if(partition.replicas, [&](NodeId replica) {
    return contains(partition.isr, replica) && !contains(listed, replica);
  });
  return leader == partition.replicas.end() ? no_node : *leader;
}

// Returns the size of the response.
std::size_t add_topics(const MetadataResponse& response, const Nodes& listed, std::vector<Topic>& topics) {
  for (const auto& found : response.topics) {
    if (found.error_code != ErrorCode::none || !found.name) continue;  // hidden, or deleted a moment ago
    Topic& topic = topics.emplace_back(Topic{std::string(*found.name), found.topic_id});
    topic.partitions.reserve(found.partitions.size());
    for (const auto& partition : found.partitions) {
      Partition& added =
          topic.partitions.emplace_back(Partition{partition.partition_index, partition.leader_id,
                                                  nodes_of(partition.replica_nodes), nodes_of(partition.isr_nodes)});
      if (partition.error_code == ErrorCode::listener_not_found) added.leader = unlisted_leader(added, listed);
      if (added.leader == no_node) added.offline = nodes_of(partition.offline_replicas);
    }
    std::ranges::sort(topic.partitions, {}, &Partition::index);
  }
  return encoded_size(response, metadata_version);
}

std::vector<std::string> list_topics(Connection& broker) {
  Arena arena;
  ListConfigResourcesRequest request;
  request.resource_types.push_back(arena, topic_resource);
  const auto response = broker.ask<broker_messages::ListConfigResourcesResponse>(request, first_list_with_topics);
  check(response.error_code, std::nullopt, "DescribeConfigs on the cluster");
  std::vector<std::string> names;
  names.reserve(response.config_resources.size());
  for (const auto& resource : response.config_resources) names.emplace_back(resource.resource_name);
  return names;
}

// A name does not tell the size of its topic, so each part adapts to the size of the one before, which `take` returns.
void describe_in_parts(Connection& broker, std::span<const std::string> names,
                       const std::function<std::size_t(const MetadataResponse&)>& take) {
  std::size_t count = topics_in_first_part;
  while (!names.empty()) {
    count = std::clamp<std::size_t>(count, 1, std::min(most_topics_in_one_part, names.size()));
    Arena arena;
    MetadataRequest request;
    request.allow_auto_topic_creation = false;
    for (const std::string& name : names.first(count)) request.topics.push_back(arena).name = name;
    if (const auto response = try_large<MetadataResponse>(broker, request, metadata_version)) {
      names = names.subspan(count);
      count = take(*response) < bytes_in_one_part ? count * 2 : count / 2;
    } else if (count > 1) {
      count /= 8;
    } else {
      throw Unavailable(fmt::format("{}: expected the description of the topic {}, found none in time and below 64 MiB",
                                    broker.address(), names.front()));
    }
  }
}

void add_moves(const ListPartitionReassignmentsResponse& response, Moves& moves) {
  check(response.error_code, response.error_message, "Describe on the cluster");
  for (const auto& topic : response.topics) {
    for (const auto& move : topic.partitions) {
      moves[{std::string(topic.name), move.partition_index}] = {.index = move.partition_index,
                                                                .replicas = nodes_of(move.replicas),
                                                                .adding = nodes_of(move.adding_replicas),
                                                                .removing = nodes_of(move.removing_replicas)};
    }
  }
}

void list_moves_in_parts(Connection& broker, const std::vector<Topic>& topics, Moves& moves) {
  for (auto topic = topics.begin(); topic != topics.end();) {
    Arena arena;
    ListPartitionReassignmentsRequest request;
    request.timeout_ms = request_ms;
    for (std::size_t count = 0; topic != topics.end() && count < moves_in_one_part; ++topic) {
      auto& asked = request.topics.push_back(arena);
      asked.name = topic->name;
      for (const Partition& partition : topic->partitions) asked.partition_indexes.push_back(arena, partition.index);
      count += topic->partitions.size();
    }
    add_moves(broker.call<ListPartitionReassignmentsResponse>(request, 0), moves);
  }
}

Nodes successors_of(const DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition& partition) {
  Nodes found = nodes_of(partition.isr_nodes);
  if (found.empty()) found = nodes_of(partition.eligible_leader_replicas);
  if (found.empty()) found = nodes_of(partition.last_known_elr);
  return found;
}

}  // namespace

std::vector<Topic> TopicReader::read_topics(const Nodes& listed) {
  Connection& broker = connections_.any();
  MetadataRequest all;
  all.topics = decltype(all.topics)::null();
  all.allow_auto_topic_creation = false;
  const bool can_list = broker.knows(ListConfigResourcesRequest::api_key, first_list_with_topics);
  std::optional<MetadataResponse> whole;
  if (!can_list || metadata_bytes_ <= most_bytes_at_once)
    whole = try_large<MetadataResponse>(broker, all, metadata_version);

  std::vector<Topic> topics;
  std::size_t bytes = 0;
  if (whole) {
    bytes = add_topics(*whole, listed, topics);
  } else if (can_list) {
    describe_in_parts(broker, list_topics(broker), [&](const MetadataResponse& part) {
      const std::size_t size = add_topics(part, listed, topics);
      bytes += size;
      return size;
    });
  } else {
    throw Unavailable(broker.address() +
                      ": expected the description of all topics, found none in time and below 64 MiB. Reading a "
                      "larger cluster needs brokers of Kafka 4.1 or later");
  }
  metadata_bytes_ = bytes;
  std::ranges::sort(topics, {}, &Topic::name);
  return topics;
}

void TopicReader::read_moves(Moves& moves) {
  Connection& broker = connections_.any();
  ListPartitionReassignmentsRequest all;
  all.timeout_ms = request_ms;
  if (const auto whole = try_large<ListPartitionReassignmentsResponse>(broker, all, 0)) add_moves(*whole, moves);
  else list_moves_in_parts(broker, read_topics({}), moves);
}

void TopicReader::check_for_hidden_topics(const std::set<std::string>& unknown) {
  const std::vector<std::string> names(unknown.begin(), unknown.end());
  describe_in_parts(connections_.any(), names, [](const MetadataResponse& part) {
    for (const auto& topic : part.topics) {
      if (topic.error_code == ErrorCode::topic_authorization_failed)
        lack_right(fmt::format("Describe on the topic {}", topic.name.value_or("")));
    }
    return encoded_size(part, metadata_version);
  });
}

// Asks which replicas a controller would elect before it looks at their order. Metadata has only the ISR, so this needs
// DescribeTopicPartitions.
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
