// See add_raft_voter.h.
#include "engine/core/raft/voters/add_raft_voter.h"

#include "engine/core/raft/voters/voter_change.h"

namespace hayward::core::raft {
namespace {

using messages::AddRaftVoterRequest;
using messages::AddRaftVoterResponse;

VoterChangeCheck check(const StateView& view, const AddRaftVoterRequest& request) {
  const ReplicaKey voter{request.voter_id, request.voter_directory_id};
  if (VoterChangeCheck refused = check_voter_request(view, request.cluster_id, voter, "Add");
      refused.error != ErrorCode::none) {
    return refused;
  }
  if (!has_default_listener(view, request.listeners)) {
    const std::string listener = view.config.advertised.empty() ? "" : view.config.advertised.front().listener;
    return {ErrorCode::invalid_request,
            "Add voter request didn't include the endpoint for the default listener " + listener};
  }
  if (!are_storable(request.listeners)) {
    return {ErrorCode::invalid_request, "The listeners of the voter need names, and may take at most 64 KiB."};
  }
  if (VoterChangeCheck refused = check_voter_change(view, "adding"); refused.error != ErrorCode::none) return refused;
  if (view.voters.last().find(request.voter_id) != nullptr) {
    return {ErrorCode::duplicate_voter, "The voter id for " + key_text(voter) +
                                            " is already part of the set of voters " + keys_text(view.voters.last()) +
                                            "."};
  }
  return {};
}

}  // namespace

AddRaftVoterResponse check_add_raft_voter(const StateView& view, const RequestInfo& call,
                                          const AddRaftVoterRequest& request) {
  return voter_change_response<AddRaftVoterResponse>(call, check(view, request));
}

}  // namespace hayward::core::raft
