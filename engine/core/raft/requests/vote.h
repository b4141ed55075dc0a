// Vote (52), including pre-votes: handles the requests of other replicas, sends requests and handles the responses.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/raft/state/election.h"
#include "engine/core/raft/state/peer_requests.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"

namespace hayward::core::raft {

struct Context;

// Handles a replica's request for a vote. The response must not be sent before quorum-state is on disk (invariant R3).
messages::VoteResponse vote(Context& context, const RequestInfo& call, const messages::VoteRequest& request);

// False if the voter is known to be too old for pre-votes.
bool knows_pre_vote(const Context& context, NodeId voter);
// Sends Vote to each voter that has not answered yet. Returns the time for the next call of this function.
MonoTime ask_for_votes(Context& context, Election& election, bool pre_vote);
RequestResult vote_answered(Context& context, const PeerReply& reply, const InFlightRequest& request);

}  // namespace hayward::core::raft
