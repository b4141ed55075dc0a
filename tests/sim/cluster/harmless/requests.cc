// See requests.h.
#include "tests/sim/cluster/harmless/requests.h"

#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/describe_acls_request.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/fetch_request.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "tests/sim/brokers/frames.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace hayward::sim {
namespace {

constexpr std::string_view log_topic = "__cluster_metadata";
constexpr std::int8_t topic_resource = 2;

template <class Request>
Buffer frame_of(const Request& request) {
  return request_frame(request, Request::max_version, 1);
}

std::string topic_name(std::size_t number) { return "topic-" + std::to_string(number); }

struct FetchPlace {
  Epoch leader_epoch;
  Offset offset;
  Epoch last_epoch;
  Offset high_watermark;
};

Buffer fetch_frame(NodeId sender, const FetchPlace& place) {
  Arena arena;
  messages::FetchRequest request;
  request.cluster_id = sim_cluster_id;
  request.replica_state.replica_id = sender;
  request.max_wait_ms = 500;
  request.max_bytes = INT32_MAX;
  auto& topic = request.topics.push_back(arena);
  topic.topic_id = metadata_topic_id;
  auto& partition = topic.partitions.push_back(arena);
  partition.current_leader_epoch = place.leader_epoch;
  partition.fetch_offset = place.offset;
  partition.last_fetched_epoch = place.last_epoch;
  partition.high_watermark = place.high_watermark;
  return frame_of(request);
}

// BeginQuorumEpoch or EndQuorumEpoch.
template <class Request>
Buffer epoch_news(NodeId leader, Epoch epoch) {
  Arena arena;
  Request request;
  request.cluster_id = sim_cluster_id;
  auto& topic = request.topics.push_back(arena);
  topic.topic_name = log_topic;
  auto& partition = topic.partitions.push_back(arena);
  partition.leader_id = leader;
  partition.leader_epoch = epoch;
  return frame_of(request);
}

}  // namespace

Buffer topic_creation(std::size_t number, const std::vector<std::vector<NodeId>>& partitions,
                      const std::map<std::string, std::string>& configs) {
  Arena arena;
  messages::CreateTopicsRequest request;
  auto& topic = request.topics.push_back(arena);
  topic.name = arena.copy(topic_name(number));
  topic.num_partitions = topic.replication_factor = -1;
  for (const auto& [name, value] : configs) topic.configs.push_back(arena, {name, value});
  for (std::size_t index = 0; index < partitions.size(); ++index) {
    auto& assignment = topic.assignments.push_back(arena);
    assignment.partition_index = PartitionIndex{static_cast<std::int32_t>(index)};
    for (const NodeId replica : partitions[index]) assignment.broker_ids.push_back(arena, replica);
  }
  return frame_of(request);
}

Buffer acl_creation(std::size_t first, std::size_t count) {
  constexpr std::int8_t literal = 3, read = 3, allow = 3;
  Arena arena;
  messages::CreateAclsRequest request;
  for (std::size_t number = first; number < first + count; ++number) {
    request.creations.push_back(arena, {.resource_type = topic_resource,
                                        .resource_name = arena.copy(topic_name(number / 4)),
                                        .resource_pattern_type = literal,
                                        .principal = arena.copy("User:" + std::to_string(number)),
                                        .host = "*",
                                        .operation = read,
                                        .permission_type = allow});
  }
  return frame_of(request);
}

std::vector<Buffer> largest_reads(std::size_t topics) {
  using namespace messages;
  constexpr std::int8_t any = 1;
  Arena arena;
  DescribeConfigsRequest configs;
  configs.include_synonyms = configs.include_documentation = true;
  for (std::size_t number = 0; number < topics; ++number)
    configs.resources.push_back(arena,
                                {topic_resource, arena.copy(topic_name(number)), Array<std::string_view>::null()});
  DeleteAclsRequest deletion;
  deletion.filters.push_back(arena, {any, std::nullopt, any, "User:nobody", std::nullopt, any, any});
  ElectLeadersRequest elections;
  elections.topic_partitions = decltype(elections.topic_partitions)::null();
  DescribeQuorumRequest quorum;
  quorum.topics.push_back(arena, {.topic_name = log_topic}).partitions.push_back(arena);
  return {frame_of(ApiVersionsRequest{"simulator", "1"}),
          frame_of(DescribeAclsRequest{any, std::nullopt, any, std::nullopt, std::nullopt, any, any}),
          frame_of(deletion),
          frame_of(elections),
          frame_of(configs),
          frame_of(DescribeClusterRequest{.include_cluster_authorized_operations = true, .endpoint_type = 2}),
          frame_of(quorum),
          frame_of(ListPartitionReassignmentsRequest{}),
          frame_of(HaywardStatusRequest{})};
}

Buffer fetch_from_anywhere(NodeId sender, const core::NodeView& leader, Prng& prng) {
  if (prng.chance(1, 4)) return fetch_frame(sender, {leader.epoch, Offset{0}, Epoch{0}, no_offset});
  if (prng.chance(1, 4)) return ordinary_fetch(sender, leader);
  const Offset beyond{leader.log_end.value + 100 + static_cast<std::int64_t>(prng.below(100'000))};
  const Epoch last_epoch{leader.epoch.value - 1 + static_cast<std::int32_t>(prng.below(3))};
  return fetch_frame(sender, {leader.epoch, beyond, last_epoch, prng.chance(1, 2) ? beyond : no_offset});
}

Buffer ordinary_fetch(NodeId sender, const core::NodeView& leader) {
  return fetch_frame(sender, {leader.epoch, leader.high_watermark, leader.epoch, leader.high_watermark});
}

Buffer outdated_request(NodeId broker, BrokerEpoch broker_epoch, NodeId voter, const core::NodeView& leader,
                        Prng& prng) {
  const Epoch earlier{leader.epoch.value - 1};
  switch (prng.below(4)) {
    case 0: return epoch_news<messages::BeginQuorumEpochRequest>(voter, earlier);
    case 1: return epoch_news<messages::EndQuorumEpochRequest>(voter, earlier);
    case 2: return fetch_frame(voter, {earlier, Offset{0}, Epoch{0}, no_offset});
    default: break;
  }
  messages::BrokerHeartbeatRequest heartbeat;
  heartbeat.broker_id = broker;
  heartbeat.broker_epoch = BrokerEpoch{broker_epoch.value - 1};
  heartbeat.want_fence = prng.chance(1, 2);
  heartbeat.want_shut_down = prng.chance(1, 2);
  return frame_of(heartbeat);
}

}  // namespace hayward::sim
