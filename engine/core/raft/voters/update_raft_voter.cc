// See update_raft_voter.h.
#include "engine/core/raft/voters/update_raft_voter.h"

#include "engine/core/raft/voters/voter_change.h"

namespace hayward::core::raft {
namespace {

using messages::UpdateRaftVoterRequest;
using messages::UpdateRaftVoterResponse;

bool well_formed(const StateView& view, const UpdateRaftVoterRequest& request) {
  const auto& range = request.kraft_version_feature;
  return request.voter_id >= NodeId{0} && !request.voter_directory_id.is_zero() &&
         has_default_listener(view, request.listeners) && are_storable(request.listeners) &&
         range.min_supported_version >= 0 && range.max_supported_version >= range.min_supported_version;
}

bool supports(const UpdateRaftVoterRequest& request, std::int16_t kraft_version) {
  const auto& range = request.kraft_version_feature;
  return range.min_supported_version <= kraft_version && kraft_version <= range.max_supported_version;
}

// The error for a request that can never succeed. A Java controller only logs this error and tries again.
// INVALID_REQUEST would stop the Java controller (case P1).
constexpr ErrorCode refused = ErrorCode::request_timed_out;

ErrorCode check_update(const StateView& view, const UpdateRaftVoterRequest& request) {
  if (!cluster_matches(view, request.cluster_id)) return ErrorCode::inconsistent_cluster_id;
  const ErrorCode not_leader = check_leader_request(view, request.current_leader_epoch);
  if (not_leader != ErrorCode::none) return not_leader;
  if (!well_formed(view, request)) return refused;
  // Ignore the error unsupported_version, which means that kraft.version is 0. In this case the leader stores the
  // update in memory only and does not change the voter set.
  const VoterChangeCheck pending = check_voter_change(view, "updating");
  if (pending.error == ErrorCode::request_timed_out) return pending.error;
  if (!supports(request, view.voters.kraft_version())) return refused;
  const VoterSet& voters = view.voters.last();
  if (!voters.has({request.voter_id, request.voter_directory_id})) return ErrorCode::voter_not_found;
  const bool is_own_entry = request.voter_id == view.quorum.self().id && voters.has(view.quorum.self());
  return is_own_entry ? refused : ErrorCode::none;
}

}  // namespace

UpdateRaftVoterResponse check_update_raft_voter(const StateView& view, const RequestInfo& call,
                                                const UpdateRaftVoterRequest& request) {
  UpdateRaftVoterResponse response;
  response.error_code = check_update(view, request);
  response.current_leader.leader_id = view.quorum.leader();
  response.current_leader.leader_epoch = Epoch{view.quorum.epoch()};
  const Endpoint* endpoint = leader_endpoint(view, call.listener);
  const bool has_endpoint = view.quorum.leader() != no_node && endpoint != nullptr;
  // A Java peer exits if a response names the peer itself as the leader (case P4), or names a leader without an
  // endpoint (case P5). So name no leader in these cases.
  if (!has_endpoint || request.voter_id == view.quorum.self().id || request.voter_id == view.quorum.leader()) {
    response.current_leader.leader_id = no_node;
  } else {
    response.current_leader.host = call.arena.copy(endpoint->host);
    response.current_leader.port = endpoint->port;
  }
  return response;
}

}  // namespace hayward::core::raft
