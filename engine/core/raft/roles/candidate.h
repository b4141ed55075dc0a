// The candidate role: the node has started a new epoch, has voted for itself, and asks the other voters for their
// votes. No vote counts before quorum-state is on disk (invariants R2, R3).
// Owner: raft/state/quorum.h. Runs on shard 0.
#pragma once

#include "engine/base/time.h"
#include "engine/core/raft/state/election.h"

namespace hayward::core::raft {

struct Context;

struct Candidate {
  MonoTime timeout_at = mono_never;  // becomes earlier after the first refusal, and again when the election is lost
  // A voter has refused to vote for this node, so the election may fail. From then on the timeout is shorter, so that
  // this node does not wait long for other voters that may never answer.
  bool contested = false;
  bool lost = false;
  Election election;
  std::int64_t backoff_ns = 0;  // see DiskWatch::draw_backoff_ns
};

// Asks for votes and counts them. Returns when to call it again.
MonoTime poll_candidate(Context& context);

}  // namespace hayward::core::raft
