// What the handler of a raft RPC may read: the raft state, and the parts of the request that are not in its body.
// Owner: the node. Runs on shard 0.
#pragma once

#include <optional>
#include <string_view>

#include "engine/core/raft/state/log_view.h"
#include "engine/core/raft/state/quorum.h"
#include "engine/core/raft/voters/voters.h"
#include "engine/core/start.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/error_code.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

inline constexpr std::string_view metadata_topic = "__cluster_metadata";
inline constexpr PartitionIndex metadata_partition{0};

// The raft state, read-only.
struct StateView {
  const NodeConfig& config;
  const Quorum& quorum;
  const LogView& log;
  const VoterHistory& voters;
  bool stopping = false;  // this node is shutting down
};

struct RequestInfo {
  std::int16_t version = 0;
  std::string_view listener;  // the listener on which the request arrived
  Arena& arena;
};

// A request without a cluster id matches every cluster.
inline bool cluster_matches(const StateView& view, std::optional<std::string_view> cluster_id) {
  return !cluster_id || *cluster_id == view.config.cluster_id;
}

// This node's endpoint on `listener`; nullptr if this node has no such listener.
const Endpoint* own_endpoint(const StateView& view, std::string_view listener);
// The leader's endpoint on `listener`; nullptr if it is not known. The leader may be this node.
const Endpoint* leader_endpoint(const StateView& view, std::string_view listener);

// Checks a request that only the leader of `epoch` can answer. Returns ErrorCode::none if this node can answer it.
// Otherwise returns fenced_leader_epoch, unknown_leader_epoch, not_leader_or_follower, or broker_not_available (while
// this node is stopping).
ErrorCode check_leader_request(const StateView& view, Epoch epoch);

// Returns the metadata partition if it is the only partition that `request` names, otherwise nullptr.
template <class Request>
const auto* only_metadata_partition(const Request& request) {
  const auto* partition =
      request.topics.empty() || request.topics[0].partitions.empty() ? nullptr : &request.topics[0].partitions[0];
  if (request.topics.size() != 1 || partition == nullptr || request.topics[0].partitions.size() != 1 ||
      request.topics[0].topic_name != metadata_topic || partition->partition_index != metadata_partition) {
    partition = nullptr;
  }
  return partition;
}

// Adds `partition` to a message, under the topic __cluster_metadata.
template <class Message>
void add_metadata_partition(Message& message, const typename Message::PartitionData& partition, Arena& arena) {
  typename Message::TopicData topic;
  topic.topic_name = metadata_topic;
  topic.partitions.push_back(arena, partition);
  message.topics.push_back(arena, topic);
}

// Adds the leader's endpoint to a response. Returns false if no leader is known, or if the leader has no endpoint on
// the listener on which the request arrived.
template <class Response>
bool add_leader_endpoint(const StateView& view, const RequestInfo& call, Response& response) {
  const Endpoint* endpoint = leader_endpoint(view, call.listener);
  if (endpoint == nullptr) return false;
  typename Response::NodeEndpoint node;
  node.node_id = view.quorum.leader();
  node.host = call.arena.copy(endpoint->host);  // the role that owns the endpoint may end before the response is sent
  node.port = endpoint->port;
  response.node_endpoints.push_back(call.arena, node);
  return true;
}

}  // namespace hayward::core::raft
