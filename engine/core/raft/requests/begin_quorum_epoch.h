// BeginQuorumEpoch (53): a leader announces itself to the other voters. Handles requests, sends them and handles the
// responses.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/core/event.h"
#include "engine/core/raft/state/peer_requests.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/begin_quorum_epoch_response.h"

namespace hayward::core::raft {

struct Context;

messages::BeginQuorumEpochResponse begin_quorum_epoch(Context& context, const RequestInfo& call,
                                                      const messages::BeginQuorumEpochRequest& request);

// Returns false if the voter has no endpoint.
bool send_begin_quorum_epoch(Context& context, const Voter& voter);
RequestResult begin_quorum_epoch_answered(Context& context, const PeerReply& reply);

}  // namespace hayward::core::raft
