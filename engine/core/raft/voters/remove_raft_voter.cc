// See remove_raft_voter.h.
#include "engine/core/raft/voters/remove_raft_voter.h"

#include "engine/core/raft/voters/voter_change.h"

namespace hayward::core::raft {
namespace {

using messages::RemoveRaftVoterRequest;
using messages::RemoveRaftVoterResponse;

VoterChangeCheck check(const StateView& view, const RemoveRaftVoterRequest& request) {
  const ReplicaKey voter{request.voter_id, request.voter_directory_id};
  if (VoterChangeCheck refused = check_voter_request(view, request.cluster_id, voter, "Remove");
      refused.error != ErrorCode::none) {
    return refused;
  }
  if (VoterChangeCheck refused = check_voter_change(view, "removing"); refused.error != ErrorCode::none) return refused;
  const VoterSet& voters = view.voters.last();
  if (!voters.has(voter) || voters.size() == 1) {
    return {ErrorCode::voter_not_found,
            "Cannot remove voter " + key_text(voter) + " from the set of voters " + keys_text(voters)};
  }
  return {};
}

}  // namespace

RemoveRaftVoterResponse check_remove_raft_voter(const StateView& view, const RequestInfo& call,
                                                const RemoveRaftVoterRequest& request) {
  return voter_change_response<RemoveRaftVoterResponse>(call, check(view, request));
}

}  // namespace hayward::core::raft
