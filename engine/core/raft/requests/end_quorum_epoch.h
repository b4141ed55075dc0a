// EndQuorumEpoch (54): a leader announces that it resigns, and proposes successors. Handles requests, sends them and
// handles the responses.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include "engine/core/event.h"
#include "engine/core/raft/state/peer_requests.h"
#include "engine/core/raft/state/rpc_context.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/end_quorum_epoch_response.h"

namespace hayward::core::raft {

struct Context;

messages::EndQuorumEpochResponse end_quorum_epoch(Context& context, const RequestInfo& call,
                                                  const messages::EndQuorumEpochRequest& request);

// Only for a leader that has resigned. Returns false if the voter has no endpoint.
bool send_end_quorum_epoch(Context& context, const Voter& voter);
RequestResult end_quorum_epoch_answered(Context& context, const PeerReply& reply);

}  // namespace hayward::core::raft
