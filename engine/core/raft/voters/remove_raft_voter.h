// RemoveRaftVoter (81): checks whether the leader may remove the voter. As in Kafka, the only remaining voter cannot be
// removed.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_response.h"

namespace hayward::core::raft {

// Returns the response. If it has no error, the caller removes the voter.
messages::RemoveRaftVoterResponse check_remove_raft_voter(const StateView& view, const RequestInfo& call,
                                                          const messages::RemoveRaftVoterRequest& request);

}  // namespace hayward::core::raft
