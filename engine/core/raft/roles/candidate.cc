// See candidate.h.
#include "engine/core/raft/roles/candidate.h"

#include <algorithm>

#include "engine/core/raft/requests/vote.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {

MonoTime poll_candidate(Context& context) {
  Candidate& candidate = *context.quorum.as<Candidate>();
  if (!context.quorum.durable()) return mono_never;
  const VoterSet& voters = context.voters.last();
  if (candidate.election.won(voters)) {
    context.empty_start.end();
    context.quorum.become_leader(context.log.end(), context.log.flushed(), context.now, context.out);
    return context.now.mono;
  }
  if (!candidate.contested && candidate.election.refused_by_any()) {
    candidate.contested = true;
    candidate.backoff_ns = context.quorum.disk().draw_backoff_ns(context);
    const std::int64_t timeout_ms = context.config.election_timeout_ms;
    candidate.timeout_at = std::min(candidate.timeout_at, context.after_ms(timeout_ms / 4, timeout_ms / 2));
  }
  if (!candidate.lost && candidate.election.lost(voters)) {
    candidate.lost = true;
    candidate.timeout_at = std::min(candidate.timeout_at, context.after_ms(50, 150));
  }
  const MonoTime timeout_at =
      candidate.timeout_at + candidate.backoff_ns + context.quorum.disk().election_patience_ns(context);
  if (context.now.mono >= timeout_at) {
    if (may_start_election(context)) {
      context.quorum.become_prospective(context.election_timeout());
    } else if (!in_last_epoch(context)) {
      // This node was removed from the voters during this election, so it must not start another one.
      context.quorum.become_unattached(Epoch{context.quorum.epoch().value + 1}, no_node, mono_never, context.out);
    } else {
      return mono_never;
    }
    return context.now.mono;
  }
  return std::min(ask_for_votes(context, candidate.election, false), timeout_at);
}

}  // namespace hayward::core::raft
