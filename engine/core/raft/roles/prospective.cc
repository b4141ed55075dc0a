// See prospective.h.
#include "engine/core/raft/roles/prospective.h"

#include <algorithm>

#include "engine/core/raft/requests/vote.h"
#include "engine/core/raft/state/context.h"
#include "schemas/runtime/assert.h"

namespace hayward::core::raft {

// Ends the pre-vote without success and returns to the previous role. The next election starts later.
void give_up_pre_vote(Context& context) {
  const Prospective& prospective = *context.quorum.as<Prospective>();
  if (prospective.leader == no_node || prospective.leader_endpoints.empty()) {
    context.quorum.become_unattached(context.quorum.epoch(), prospective.leader, context.election_timeout(),
                                     context.out);
    return;
  }
  const bool gone = prospective.leader_gone;
  context.quorum.follow(context.quorum.epoch(), prospective.leader, prospective.leader_endpoints,
                        context.fetch_timeout(), context.out);
  if (!gone) return;
  // Start the next election soon. By then, the other voters have probably also noticed that the leader is gone, and
  // will agree to the election.
  auto* follower = context.quorum.as<Follower>();
  follower->leader_gone = true;
  follower->early_election_at = context.after_ms(50, 150);
}

MonoTime poll_prospective(Context& context) {
  Prospective& prospective = *context.quorum.as<Prospective>();
  const VoterSet& voters = context.voters.last();
  if (!may_start_election(context)) {
    give_up_pre_vote(context);
    return context.now.mono;
  }
  if (in_last_epoch(context)) {  // no further election is possible
    if (prospective.timeout_at != mono_never) {
      context.log_line(LogLevel::error, "leader epoch overflow (2147483647): this quorum can elect no leader any more");
    }
    prospective.timeout_at = mono_never;
    return mono_never;
  }
  if (prospective.election.won(voters)) {
    const bool is_candidate = context.quorum.become_candidate(context.election_timeout(), context.out);
    HAYWARD_ASSERT(is_candidate, "there is an epoch after this one");
    return context.now.mono;
  }
  if (context.quorum.watch().in_early_pre_vote()) return context.quorum.watch().poll_early_pre_vote(context);
  if (prospective.election.lost(voters) || context.now.mono >= prospective.timeout_at) {
    give_up_pre_vote(context);
    return context.now.mono;
  }
  return std::min(ask_for_votes(context, prospective.election, true), prospective.timeout_at);
}

}  // namespace hayward::core::raft
