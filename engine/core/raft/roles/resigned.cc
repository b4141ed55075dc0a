// See resigned.h.
#include "engine/core/raft/roles/resigned.h"

#include <algorithm>

#include "engine/core/raft/requests/end_quorum_epoch.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {
namespace {

bool waits_for_other_voters(Context& context, const Resigned& resigned, NodeId voter) {
  if (context.now.mono >= resigned.others_first_until || voter != resigned.successors.front().id) return false;
  return std::ranges::any_of(other_voters(context), [&](const Voter* other) {
    return other->id != voter && !resigned.informed_voters.contains(other->id);
  });
}

}  // namespace

MonoTime poll_resigned(Context& context) {
  auto* resigned = context.quorum.as<Resigned>();
  // A node that has restarted in the resigned role has no election timeout yet.
  if (resigned->election_at == mono_never) resigned->election_at = context.election_timeout();
  // After the election timeout, continue in a higher epoch, because other nodes may still believe that this node leads
  // the current epoch.
  const bool last_epoch = in_last_epoch(context);
  if (context.now.mono >= resigned->election_at && !context.stopping && !last_epoch) {
    context.quorum.become_unattached(Epoch{context.quorum.epoch().value + 1}, no_node,
                                     may_start_election(context) ? context.election_timeout() : mono_never,
                                     context.out);
    return context.now.mono;
  }
  MonoTime next = context.stopping || last_epoch ? mono_never : resigned->election_at;
  for (const Voter* voter : other_voters(context)) {
    if (resigned->informed_voters.contains(voter->id)) continue;
    if (waits_for_other_voters(context, *resigned, voter->id)) {
      next = std::min(next, resigned->others_first_until);
      continue;
    }
    const MonoTime free_at = context.peer_requests.next_request_time(voter->id, Lane::requests);
    if (context.now.mono >= free_at) send_end_quorum_epoch(context, *voter);
    else next = std::min(next, free_at);
  }
  return next;
}

}  // namespace hayward::core::raft
