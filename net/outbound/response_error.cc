#include "net/outbound/response_error.h"

#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/begin_quorum_epoch_response.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/end_quorum_epoch_response.h"
#include "schemas/messages/fetch_response.h"
#include "schemas/messages/fetch_snapshot_response.h"
#include "schemas/messages/update_raft_voter_response.h"
#include "schemas/messages/vote_response.h"
#include "schemas/runtime/reader.h"

namespace hayward::net {
namespace {

bool has_partition_error(const auto& topics) {
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions)
      if (partition.error_code != ErrorCode::none) return true;
  }
  return false;
}

template <class Response>
bool has_error(std::int16_t version, Bytes body, Arena& arena) {
  Response response;
  Reader reader(body);
  if (!decode(reader, version, arena, response) || response.error_code != ErrorCode::none) return true;
  if constexpr (requires { response.topics; }) return has_partition_error(response.topics);
  if constexpr (requires { response.responses; }) return has_partition_error(response.responses);
  return false;
}

template <class... Responses>
bool has_error_as_one_of(std::int16_t key, std::int16_t version, Bytes body, Arena& arena) {
  return ((key == Responses::api_key && has_error<Responses>(version, body, arena)) || ...);
}

}  // namespace

bool response_has_error(std::int16_t api_key, std::int16_t api_version, Bytes body, Arena& arena) {
  using namespace messages;
  arena.reset();
  return has_error_as_one_of<AddRaftVoterResponse, BeginQuorumEpochResponse, ControllerRegistrationResponse,
                             DescribeQuorumResponse, EndQuorumEpochResponse, FetchResponse, FetchSnapshotResponse,
                             UpdateRaftVoterResponse, VoteResponse>(api_key, api_version, body, arena);
}

}  // namespace hayward::net
