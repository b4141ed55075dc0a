// The unattached role: the node does not know the leader of its epoch, or does not know the leader's endpoints. It asks
// other nodes for the leader (with Fetch). A voter becomes prospective after its election timeout; an observer asks
// until it finds a leader.
// Owner: raft/state/quorum.h. Runs on shard 0.
#pragma once

#include <optional>

#include "engine/base/time.h"
#include "engine/core/raft/state/replica_key.h"

namespace hayward::core::raft {

struct Context;

struct Unattached {
  std::optional<ReplicaKey> voted;  // the replica that this node voted for in this epoch
  NodeId leader = no_node;          // the leader of this epoch, whose endpoints are not known
  MonoTime election_at = mono_never;
  bool keeps_timeout = false;  // election_at is from an earlier epoch, and is not extended again
};

// Looks for the leader, or starts an election. Returns the time for the next call of this function.
MonoTime poll_unattached(Context& context);

}  // namespace hayward::core::raft
