// See refuse_request.h.
#include "net/sasl/refuse_request.h"

#include "engine/core/control/request/error_responses.h"
#include "engine/core/encode_response.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/reader.h"

namespace hayward::net::sasl {
namespace {

using namespace messages;

// The refused request, and the error for its response.
struct Refused {
  std::int16_t api_key;
  std::int16_t api_version;
  std::int32_t correlation_id;
  Bytes body;
  ErrorCode error;
  std::string_view text;
};

template <class Request>
std::optional<Buffer> refuse(const Refused& refused) {
  Arena arena;
  arena.limit_decoding(2 * 1024 * 1024 + refused.body.size());
  Request request;
  Reader reader(refused.body);
  // Only an ApiVersions request can have an unknown version here: for any other request with an unknown version,
  // parse_request_header() returns an error.
  const bool known = refused.api_version >= Request::min_version && refused.api_version <= Request::max_version;
  if (!known || !decode(reader, refused.api_version, arena, request)) return std::nullopt;
  auto response = core::error_response(request, refused.error, arena);
  if constexpr (requires { response.error_message; }) response.error_message = refused.text;
  return core::encode_response(refused.correlation_id, refused.api_version, response);
}

template <class... Requests>
std::optional<Buffer> refuse_one_of(const Refused& refused) {
  std::optional<Buffer> answer;
  (void)((refused.api_key == Requests::api_key && (answer = refuse<Requests>(refused), true)) || ...);
  return answer;
}

}  // namespace

std::optional<Buffer> refuse_request(std::int16_t api_key, std::int16_t api_version, std::int32_t correlation_id,
                                     Bytes body, ErrorCode error, std::string_view text) {
  return refuse_one_of<
      AddRaftVoterRequest, AllocateProducerIdsRequest, AlterClientQuotasRequest, AlterConfigsRequest,
      AlterPartitionRequest, AlterPartitionReassignmentsRequest, AlterUserScramCredentialsRequest, ApiVersionsRequest,
      AssignReplicasToDirsRequest, BeginQuorumEpochRequest, BrokerHeartbeatRequest, BrokerRegistrationRequest,
      ControllerRegistrationRequest, CreateAclsRequest, CreateDelegationTokenRequest, CreatePartitionsRequest,
      CreateTopicsRequest, DeleteAclsRequest, DeleteTopicsRequest, DescribeAclsRequest, DescribeClusterRequest,
      DescribeConfigsRequest, DescribeQuorumRequest, ElectLeadersRequest, EndQuorumEpochRequest, EnvelopeRequest,
      ExpireDelegationTokenRequest, HaywardBrokerAddressesRequest, HaywardStatusRequest, HaywardTransferRequest,
      IncrementalAlterConfigsRequest, ListPartitionReassignmentsRequest, RemoveRaftVoterRequest,
      RenewDelegationTokenRequest, SaslAuthenticateRequest, SaslHandshakeRequest, UnregisterBrokerRequest,
      UnregisterControllerRequest, UpdateFeaturesRequest, UpdateRaftVoterRequest, VoteRequest>(
      {api_key, api_version, correlation_id, body, error, text});
}

}  // namespace hayward::net::sasl
