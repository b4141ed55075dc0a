// Builds the responses to Vote, BeginQuorumEpoch and EndQuorumEpoch, which have the same form. They leave out
// everything that would make a Java peer exit.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core::raft {

// Refuses the whole request: the response has no topics.
template <class Response>
Response refuse_all(ErrorCode error) {
  Response response;
  response.error_code = error;
  return response;
}

// Answers for the metadata partition. The response names the leader only if `name_leader` is set and the response can
// also contain the leader's endpoint: a Java peer exits if it cannot find the endpoint (case P5).
template <class Response>
Response answer_partition(const StateView& view, const RequestInfo& call, ErrorCode error, bool name_leader) {
  Response response;
  typename Response::PartitionData partition;
  partition.partition_index = metadata_partition;
  partition.error_code = error;
  partition.leader_epoch = view.quorum.epoch();
  partition.leader_id = no_node;
  constexpr std::int16_t first_with_endpoints = 1;
  if (name_leader && call.version >= first_with_endpoints && add_leader_endpoint(view, call, response)) {
    partition.leader_id = view.quorum.leader();
  }
  add_metadata_partition(response, partition, call.arena);
  return response;
}

// Whether the response to BeginQuorumEpoch or EndQuorumEpoch may name the leader that this node knows. Never name
// another leader to a replica that claims to lead the same epoch (case P3). After an error, never tell a replica that
// it is the leader itself (case P4). If its disk was replaced by an old copy, the replica does not know that it leads
// this epoch, and a Java replica would exit.
inline bool may_name_leader(const StateView& view, NodeId claimed, ErrorCode error) {
  if (error == ErrorCode::none) return true;
  return error != ErrorCode::invalid_voter_key && claimed != view.quorum.self().id && claimed != view.quorum.leader();
}

}  // namespace hayward::core::raft
