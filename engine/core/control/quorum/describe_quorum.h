// DescribeQuorum (55): how far each voter and observer has replicated the metadata log. Only the leader knows this.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"

namespace hayward::core {

// Errors of a partition: unknown_topic_or_partition (the request must list the metadata partition and nothing else) and
// not_leader_or_follower (this node is not the leader).
messages::DescribeQuorumResponse describe_quorum(const raft::StateView& view, const raft::RequestInfo& call,
                                                 const messages::DescribeQuorumRequest& request, const Time& now);

}  // namespace hayward::core
