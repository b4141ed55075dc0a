// The resigned role: the node has led this epoch and never leads it again (invariant R12). It informs the other voters
// and proposes successors to them, until all have answered or its election timeout has passed.
// Owner: raft/state/quorum.h. Runs on shard 0.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/raft/state/replica_key.h"

namespace hayward::core::raft {

struct Context;

struct Resigned {
  MonoTime election_at = mono_never;
  std::vector<ReplicaKey> successors;  // sorted: the voter with the longest log comes first
  std::set<NodeId> informed_voters;    // voters that have answered EndQuorumEpoch
  // In a transfer, the successor is informed when all other voters have answered, or at this time.
  MonoTime others_first_until{INT64_MIN};
};

// Informs the other voters that this node has resigned. Returns the time for the next call of this function.
MonoTime poll_resigned(Context& context);

}  // namespace hayward::core::raft
