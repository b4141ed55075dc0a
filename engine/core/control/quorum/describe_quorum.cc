// See describe_quorum.h.
#include "engine/core/control/quorum/describe_quorum.h"

#include "engine/core/control/request/error_text.h"

namespace hayward::core {
namespace {

using messages::DescribeQuorumRequest;
using messages::DescribeQuorumResponse;
using DescribedPartition = DescribeQuorumResponse::PartitionData;

DescribedPartition partition_error(PartitionIndex index, ErrorCode error) {
  DescribedPartition partition;
  partition.partition_index = index;
  partition.error_code = error;
  partition.error_message = default_error_text(error);
  return partition;
}

// Creates the response to an invalid request. A valid request lists the metadata partition and nothing else.
DescribeQuorumResponse unknown_partitions(const DescribeQuorumRequest& request, Arena& arena) {
  DescribeQuorumResponse response;
  for (const auto& requested : request.topics) {
    DescribeQuorumResponse::TopicData topic;
    topic.topic_name = requested.topic_name;
    topic.partitions.reserve(arena, requested.partitions.size());
    for (const auto& partition : requested.partitions) {
      topic.partitions.push_back(arena,
                                 partition_error(partition.partition_index, ErrorCode::unknown_topic_or_partition));
    }
    response.topics.push_back(arena, topic);
  }
  return response;
}

DescribeQuorumResponse::ReplicaState replica_state(const raft::ReplicaKey& key, const raft::ReplicaProgress& progress,
                                                   const Time& now) {
  DescribeQuorumResponse::ReplicaState state;
  state.replica_id = key.id;
  state.replica_directory_id = key.directory;
  state.log_end_offset = progress.end;
  state.last_fetch_timestamp = progress.last_fetch_wall_ms(now);
  state.last_caught_up_timestamp = progress.last_caught_up_wall_ms(now);
  return state;
}

// How far a voter has replicated the log. The leader itself has the complete log, unless its disk stalls.
DescribeQuorumResponse::ReplicaState voter_state(const raft::StateView& view, const Voter& voter, const Time& now) {
  const raft::VoterProgress* known = view.quorum.leading()->voter(voter.id);
  auto state = replica_state({voter.id, voter.directory}, known != nullptr ? *known : raft::VoterProgress{}, now);
  if (voter.id != view.quorum.self().id) return state;
  state.log_end_offset = view.log.end();
  state.last_fetch_timestamp = now.wall_ms;
  state.last_caught_up_timestamp = view.quorum.disk().caught_up_wall_ms(now);
  return state;
}

void add_node(const Voter& voter, Arena& arena, DescribeQuorumResponse& response) {
  DescribeQuorumResponse::Node node;
  node.node_id = voter.id;
  for (const Endpoint& endpoint : voter.endpoints) {
    DescribeQuorumResponse::Listener listener;
    listener.name = endpoint.listener;
    listener.host = endpoint.host;
    listener.port = endpoint.port;
    node.listeners.push_back(arena, listener);
  }
  response.nodes.push_back(arena, node);
}

}  // namespace

DescribeQuorumResponse describe_quorum(const raft::StateView& view, const raft::RequestInfo& call,
                                       const DescribeQuorumRequest& request, const Time& now) {
  if (raft::only_metadata_partition(request) == nullptr) return unknown_partitions(request, call.arena);
  DescribeQuorumResponse response;
  DescribedPartition partition;
  if (const raft::Leader* leader = view.quorum.leading(); leader == nullptr) {
    partition = partition_error(raft::metadata_partition, ErrorCode::not_leader_or_follower);
  } else {
    partition.partition_index = raft::metadata_partition;
    partition.leader_id = view.quorum.leader();
    partition.leader_epoch = view.quorum.epoch();
    partition.high_watermark = leader->high_watermark();
    for (const Voter& voter : view.voters.last().all()) {
      partition.current_voters.push_back(call.arena, voter_state(view, voter, now));
      add_node(voter, call.arena, response);
    }
    for (const auto& [key, progress] : leader->observers(now.mono)) {
      partition.observers.push_back(call.arena, replica_state(key, progress, now));
    }
  }
  DescribeQuorumResponse::TopicData topic;
  topic.topic_name = raft::metadata_topic;
  topic.partitions.push_back(call.arena, partition);
  response.topics.push_back(call.arena, topic);
  return response;
}

}  // namespace hayward::core
