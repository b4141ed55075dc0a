// The follower's side of Fetch (1): fetches the records after the end of this log, truncates records that the leader
// does not have, and learns which records are committed.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/base/time.h"
#include "engine/core/event.h"
#include "engine/core/types.h"
#include "schemas/messages/fetch_request.h"

namespace hayward::core::raft {

struct InFlightRequest;
enum class RequestResult : std::uint8_t;
struct Context;

// A request for the records after the end of this log, in the newest version of Fetch.
messages::FetchRequest make_fetch(Context& context, NodeId replica, Epoch epoch);

// Sends the next Fetch, but only after the whole log is on stable storage (invariant R11). Returns when to call it
// again.
MonoTime fetch_from_leader(Context& context);
// Asks a random bootstrap server or voter for the leader. Returns when to call it again.
MonoTime ask_for_leader(Context& context);
// The address from controller.quorum.bootstrap.servers that the negative id `peer` stands for; nullptr if `peer` is the
// id of a node.
const Endpoint* bootstrap_server(const Context& context, NodeId peer);
RequestResult fetch_answered(Context& context, const PeerReply& reply, const InFlightRequest& request);

}  // namespace hayward::core::raft
