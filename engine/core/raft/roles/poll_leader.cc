// What a leader does without being asked: it announces itself, and resigns if it must. See leader.h.
// Owner: engine/core/raft. Runs on shard 0.
#include <algorithm>

#include "engine/core/raft/requests/begin_quorum_epoch.h"
#include "engine/core/raft/roles/leader.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {

MonoTime poll_leader(Context& context) {
  Leader* leader = context.quorum.leading();
  if (leader == nullptr) return mono_never;  // quorum-state is not on disk yet
  const VoterSet& voters = context.voters.last();
  context.may_join = false;  // if this node is removed from the voters, it must not add itself again
  const MonoTime last_contact = leader->last_majority_contact(voters);
  MonoTime next = mono_never;
  if (last_contact != mono_never) {
    next = last_contact + ms_to_ns(context.config.fetch_timeout_ms) * 3 / 2;
    if (context.now.mono >= next) {
      resign(context, "a majority of the voters has not fetched for 1.5 times controller.quorum.fetch.timeout.ms");
      return context.now.mono;
    }
  }
  if (!voters.has(leader->self_) && leader->high_watermark() > context.voters.last_offset()) {
    resign(context, "this node is no longer a voter");
    return context.now.mono;
  }
  next = std::min(next, context.quorum.disk().resign_if_hanging(context));
  if (context.quorum.leading() != nullptr) next = std::min(next, poll_transfer(context));
  if (context.quorum.leading() == nullptr) return context.now.mono;
  for (const Voter* voter : other_voters(context)) {
    VoterProgress& progress = leader->voters_.at(voter->id);
    const MonoTime free_at = context.peer_requests.next_request_time(voter->id, Lane::requests);
    if (context.now.mono >= std::max(progress.next_begin_quorum_epoch, free_at) &&
        send_begin_quorum_epoch(context, *voter)) {
      progress.next_begin_quorum_epoch = context.after_ms(context.config.fetch_timeout_ms / 2);
    }
    const MonoTime again = context.peer_requests.in_flight(voter->id, Lane::requests) ? mono_never : free_at;
    next = std::min(next, std::max(progress.next_begin_quorum_epoch, again));
  }
  return next;
}

}  // namespace hayward::core::raft
