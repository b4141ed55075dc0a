// See follower.h.
#include "engine/core/raft/roles/follower.h"

#include <algorithm>

#include "engine/core/raft/requests/fetch_from_leader.h"
#include "engine/core/raft/state/context.h"
#include "engine/core/raft/voters/voter_requests.h"

namespace hayward::core::raft {
namespace {

// The voters start their elections one after the other, at intervals of wait_per_rank_ms. If the leader has stopped
// leading, each voter also waits for a random time of up to random_wait_ms.
constexpr std::int64_t random_wait_ms = 20;
// A leader that hands over refuses the fetches a moment before it names its successor.
constexpr std::int64_t least_wait_ms = 5;

}  // namespace

void leader_has_stopped_leading(Context& context) {
  auto* follower = context.quorum.as<Follower>();
  const std::int64_t wait_ms = rank_among_voters_except(context, follower->leader) * wait_per_rank_ms;
  follower->leader_gone = true;
  if (follower->early_election_at == mono_never) {
    follower->early_election_at = context.after_ms(wait_ms + least_wait_ms, wait_ms + random_wait_ms);
  }
}

MonoTime poll_follower(Context& context) {
  const auto* follower = context.quorum.as<Follower>();
  if (context.stopping) return mono_never;
  const MonoTime voter_request_at = poll_voter_requests(context);
  // Each voter waits for a different time. If all started an election together, each would vote for itself, and no
  // candidate would win.
  const std::int64_t wait_ms = rank_among_voters_except(context, follower->leader) * wait_per_rank_ms;
  // While this node writes, it does not fetch (R11), so the silence of the leader means nothing.
  const bool writes = context.log.flushed() < context.log.end();
  const MonoTime silent_at = writes ? mono_never : follower->fetch_deadline + ms_to_ns(wait_ms);
  const MonoTime election_at = std::min(silent_at, follower->early_election_at);
  const bool overdue = context.now.mono >= election_at;
  if (!may_start_election(context)) {
    // An observer keeps fetching. If the leader does not answer, it also asks other nodes for the leader.
    return std::min({voter_request_at, fetch_from_leader(context), overdue ? ask_for_leader(context) : election_at});
  }
  if (overdue) {
    if (context.leader_search.leader_newly_missed(follower->leader)) {
      context.log_line(LogLevel::info, name_of(follower->leader) +
                                           (follower->leader_gone ? " has stopped leading" : " does not answer") +
                                           "; starting an election");
    }
    context.quorum.become_prospective(context.election_timeout());
    return context.now.mono;
  }
  MonoTime next = std::min({voter_request_at, election_at, fetch_from_leader(context)});
  // While the leader is unreachable, also ask other nodes: they may already know a new leader.
  if (context.peer_requests.next_request_time(follower->leader, Lane::fetches) > context.now.mono &&
      !context.peer_requests.in_flight(follower->leader, Lane::fetches)) {
    next = std::min(next, ask_for_leader(context));
  }
  return next;
}

}  // namespace hayward::core::raft
