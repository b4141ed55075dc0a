// The prospective role: asks the voters whether they would vote for this node (pre-vote, KIP-996). Its epoch does not
// change, so that it cannot disturb a working quorum (invariant R15). If this node is the only voter, it wins
// immediately.
// Owner: raft/state/quorum.h. Runs on shard 0.
#pragma once

#include <optional>
#include <vector>

#include "engine/base/time.h"
#include "engine/core/raft/state/election.h"
#include "engine/core/raft/state/replica_key.h"
#include "engine/core/types.h"

namespace hayward::core::raft {

struct Context;

struct Prospective {
  std::optional<ReplicaKey> voted;         // the vote of this node in this epoch, from an earlier role
  NodeId leader = no_node;                 // the leader of this epoch, which does not answer any more
  std::vector<Endpoint> leader_endpoints;  // empty: not known
  bool leader_gone = false;                // the leader has said that it no longer leads
  MonoTime timeout_at = mono_never;
  Election election;
};

// Asks for pre-votes and counts them. Returns when to call it again.
MonoTime poll_prospective(Context& context);
// Ends the pre-vote without an election.
void give_up_pre_vote(Context& context);

}  // namespace hayward::core::raft
