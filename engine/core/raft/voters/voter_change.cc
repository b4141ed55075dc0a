// See voter_change.h.
#include "engine/core/raft/voters/voter_change.h"

#include "engine/base/text.h"

namespace hayward::core::raft {

VoterChangeCheck check_voter_change(const StateView& view, std::string_view verb) {
  const Offset high_watermark = view.quorum.leading()->high_watermark();
  if (high_watermark == no_offset) {
    return {ErrorCode::request_timed_out,
            "Request timed out waiting for leader to establish HWM and fence previous voter changes"};
  }
  if (view.voters.kraft_version() == 0) {
    return {ErrorCode::unsupported_version,
            "Cluster doesn't support " + std::string(verb) + " voter because the kraft.version feature is 0"};
  }
  if (view.voters.last_offset() >= high_watermark) {
    return {ErrorCode::request_timed_out,
            "Request timed out waiting for voters to commit the latest voter change at Optional[" +
                std::to_string(view.voters.last_offset().value) + "] with HWM " + std::to_string(high_watermark.value)};
  }
  return {};
}

VoterChangeCheck check_voter_request(const StateView& view, std::optional<std::string_view> cluster_id,
                                     const ReplicaKey& voter, std::string_view api) {
  if (!cluster_matches(view, cluster_id)) {
    return {ErrorCode::inconsistent_cluster_id, "The given id \"" + std::string(*cluster_id) +
                                                    "\" doesn't match the cluster id \"" +
                                                    std::string(view.config.cluster_id) + "\""};
  }
  if (const ErrorCode error = check_leader_request(view, view.quorum.epoch()); error != ErrorCode::none) {
    return {error, ""};
  }
  if (voter.id < NodeId{0} || voter.directory.is_zero()) {
    return {ErrorCode::invalid_request, std::string(api) + " voter request didn't include a valid voter"};
  }
  return {};
}

std::string key_text(const ReplicaKey& key) {
  return "ReplicaKey(id=" + std::to_string(key.id.value) +
         ", directoryId=" + (key.directory.is_zero() ? "<undefined>" : key.directory.to_string()) + ")";
}

std::string keys_text(const VoterSet& voters) {
  return "[" + joined(voters.all(), ", ", [](const Voter& voter) { return key_text({voter.id, voter.directory}); }) +
         "]";
}

}  // namespace hayward::core::raft
