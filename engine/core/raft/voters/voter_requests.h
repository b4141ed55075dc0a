// The requests of a follower to its leader that change the voter set. A voter updates its own entry (UpdateRaftVoter).
// With controller.quorum.auto.join.enable, an observer asks to become a voter (AddRaftVoter). If the voter set has an
// old entry with this node's id but a different directory id, the observer first asks to remove that entry
// (RemoveRaftVoter). If an operator removes this node from the voters, the node does not ask to join again until its
// process restarts.
// Owner: raft/roles/follower.h. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/event.h"

namespace hayward::core::raft {

struct Context;

// Sends a request that changes the voter set, if one is necessary. Returns the time for the next call of this function.
MonoTime poll_voter_requests(Context& context);
// Handles the leader's response to a request that changes the voter set, or to ControllerRegistration. Logs a refusal.
// The time of the next request does not depend on the response.
void voter_request_answered(Context& context, const PeerReply& reply);

}  // namespace hayward::core::raft
