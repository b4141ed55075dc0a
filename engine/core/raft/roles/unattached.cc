// See unattached.h.
#include "engine/core/raft/roles/unattached.h"

#include "engine/core/raft/requests/fetch_from_leader.h"
#include "engine/core/raft/state/context.h"

namespace hayward::core::raft {

MonoTime poll_unattached(Context& context) {
  const auto* unattached = context.quorum.as<Unattached>();
  if (context.stopping) return mono_never;
  if (!may_start_election(context)) return ask_for_leader(context);
  if (context.now.mono >= unattached->election_at || context.quorum.is_only_voter()) {
    context.quorum.become_prospective(context.election_timeout());
    return context.now.mono;
  }
  // A node that has just become a voter has no election timeout yet.
  if (unattached->election_at == mono_never) context.quorum.as<Unattached>()->election_at = context.election_timeout();
  const MonoTime ask_at = ask_for_leader(context);
  return std::min(ask_at, context.quorum.as<Unattached>()->election_at);
}

}  // namespace hayward::core::raft
