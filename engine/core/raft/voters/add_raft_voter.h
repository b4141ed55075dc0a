// AddRaftVoter (80): checks whether the leader may add the voter. The checks are the same as Kafka's, in the same
// order.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/add_raft_voter_response.h"

namespace hayward::core::raft {

// Returns the response. If it has no error, the caller adds the voter.
messages::AddRaftVoterResponse check_add_raft_voter(const StateView& view, const RequestInfo& call,
                                                    const messages::AddRaftVoterRequest& request);

}  // namespace hayward::core::raft
