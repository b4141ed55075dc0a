// UpdateRaftVoter (82): a voter sends its addresses and its kraft.version range to the leader. Checks whether the
// leader may store them.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/update_raft_voter_request.h"
#include "schemas/messages/update_raft_voter_response.h"

namespace hayward::core::raft {

// Returns the response. If it has no error, the caller stores the voter's new entry.
messages::UpdateRaftVoterResponse check_update_raft_voter(const StateView& view, const RequestInfo& call,
                                                          const messages::UpdateRaftVoterRequest& request);

}  // namespace hayward::core::raft
