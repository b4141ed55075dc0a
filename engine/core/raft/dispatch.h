// The entry points of raft. The node calls them, and they pass each event on to the role or the request that it
// concerns. The folders below this file are:
//   state/     the epoch, the vote and the log of this node, and the context that all other folders use
//   roles/     what a node does in each role
//   requests/  the requests between replicas
//   voters/    the voter set and its changes
//   guards/    what Hayward adds to Kafka's Raft
// Runs on shard 0.
#pragma once

#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {

// Starts raft after the log has been loaded: the only voter starts an election immediately, other nodes look for the
// leader. Returns false if an election is necessary but the epoch cannot rise any more.
[[nodiscard]] bool begin(Context& context);
// Does the work that the current role does without being asked, such as sending requests and starting elections.
// Returns when to call it again; mono_never if there is nothing to do before the next event.
MonoTime poll(Context& context);
// Handles a peer's response or failed connection. (Responses to FetchSnapshot are handled by engine/core/node, because
// their content becomes the image.)
void peer_replied(Context& context, const PeerReply& reply);
// Called when the log is on stable storage up to `end`.
void flushed(Context& context, Offset end);

}  // namespace hayward::core::raft
