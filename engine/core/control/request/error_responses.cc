// See error_responses.h.
#include "engine/core/control/request/error_responses.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/control/request/error_text.h"
#include "engine/core/limits.h"

namespace hayward::core {
namespace {

using namespace messages;

// A response with one error for the whole request. If the response has no field for the error text, the text is
// omitted.
template <class Response>
Response top_level_error(ErrorCode error, std::optional<std::string_view> text) {
  Response response;
  response.error_code = error;
  if constexpr (requires { response.error_message; }) response.error_message = text;
  return response;
}
template <class Response>
Response top_level_error(ErrorCode error) {
  return top_level_error<Response>(error, exception_text(error));
}

// The result of one item of a request.
template <class Item>
Item item_error(ErrorCode error) {
  Item item;
  item.error_code = error;
  item.error_message = exception_text(error);
  return item;
}

// Each topic needs at least one new partition, so a request with too many topics also has too many partitions.
template <class Request>
bool has_too_many_topics(const Request& request, ErrorCode error) {
  return error == ErrorCode::policy_violation && request.topics.size() > max_records_per_user_operation;
}

template <class Response, class Request>
Response error_for_each_resource(const Request& request, ErrorCode error, Arena& arena) {
  Response response;
  response.responses.reserve(arena, request.resources.size());
  for (const auto& resource : request.resources) {
    auto result = item_error<typename Response::AlterConfigsResourceResponse>(error);
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    response.responses.push_back(arena, result);
  }
  return response;
}

}  // namespace

AllocateProducerIdsResponse error_response(const AllocateProducerIdsRequest&, ErrorCode error, Arena&) {
  return top_level_error<AllocateProducerIdsResponse>(error);
}
AlterPartitionResponse error_response(const AlterPartitionRequest&, ErrorCode error, Arena&) {
  return top_level_error<AlterPartitionResponse>(error);
}
AssignReplicasToDirsResponse error_response(const AssignReplicasToDirsRequest&, ErrorCode error, Arena&) {
  return top_level_error<AssignReplicasToDirsResponse>(error);
}
BrokerHeartbeatResponse error_response(const BrokerHeartbeatRequest&, ErrorCode error, Arena&) {
  return top_level_error<BrokerHeartbeatResponse>(error);
}
BrokerRegistrationResponse error_response(const BrokerRegistrationRequest&, ErrorCode error, Arena&) {
  return top_level_error<BrokerRegistrationResponse>(error);
}
ControllerRegistrationResponse error_response(const ControllerRegistrationRequest&, ErrorCode error, Arena&) {
  return top_level_error<ControllerRegistrationResponse>(error, default_error_text(error));
}
UnregisterBrokerResponse error_response(const UnregisterBrokerRequest&, ErrorCode error, Arena&) {
  return top_level_error<UnregisterBrokerResponse>(error, default_error_text(error));
}
UnregisterControllerResponse error_response(const UnregisterControllerRequest&, ErrorCode error, Arena&) {
  return top_level_error<UnregisterControllerResponse>(error, default_error_text(error));
}
UpdateFeaturesResponse error_response(const UpdateFeaturesRequest&, ErrorCode error, Arena&) {
  return top_level_error<UpdateFeaturesResponse>(error);
}

AddRaftVoterResponse error_response(const AddRaftVoterRequest&, ErrorCode error, Arena&) {
  return top_level_error<AddRaftVoterResponse>(error, default_error_text(error));
}
ApiVersionsResponse error_response(const ApiVersionsRequest&, ErrorCode error, Arena&) {
  return top_level_error<ApiVersionsResponse>(error);
}
BeginQuorumEpochResponse error_response(const BeginQuorumEpochRequest&, ErrorCode error, Arena&) {
  return top_level_error<BeginQuorumEpochResponse>(error);
}
DescribeClusterResponse error_response(const DescribeClusterRequest&, ErrorCode error, Arena&) {
  return top_level_error<DescribeClusterResponse>(error);
}
DescribeQuorumResponse error_response(const DescribeQuorumRequest&, ErrorCode error, Arena&) {
  return top_level_error<DescribeQuorumResponse>(error, default_error_text(error));
}
EndQuorumEpochResponse error_response(const EndQuorumEpochRequest&, ErrorCode error, Arena&) {
  return top_level_error<EndQuorumEpochResponse>(error);
}
EnvelopeResponse error_response(const EnvelopeRequest&, ErrorCode error, Arena&) {
  return top_level_error<EnvelopeResponse>(error);
}
HaywardStatusResponse error_response(const HaywardStatusRequest&, ErrorCode error, Arena&) {
  return top_level_error<HaywardStatusResponse>(error);
}
HaywardBrokerAddressesResponse error_response(const HaywardBrokerAddressesRequest&, ErrorCode error, Arena&) {
  return top_level_error<HaywardBrokerAddressesResponse>(error);
}
HaywardTransferResponse error_response(const HaywardTransferRequest&, ErrorCode error, Arena&) {
  return top_level_error<HaywardTransferResponse>(error);
}
RemoveRaftVoterResponse error_response(const RemoveRaftVoterRequest&, ErrorCode error, Arena&) {
  return top_level_error<RemoveRaftVoterResponse>(error, default_error_text(error));
}
UpdateRaftVoterResponse error_response(const UpdateRaftVoterRequest&, ErrorCode error, Arena&) {
  return top_level_error<UpdateRaftVoterResponse>(error);
}
VoteResponse error_response(const VoteRequest&, ErrorCode error, Arena&) {
  return top_level_error<VoteResponse>(error);
}

DescribeConfigsResponse error_response(const DescribeConfigsRequest& request, ErrorCode error, Arena& arena) {
  DescribeConfigsResponse response;
  response.results.reserve(arena, request.resources.size());
  for (const auto& resource : request.resources) {
    DescribeConfigsResponse::DescribeConfigsResult result;
    result.error_code = error;
    result.error_message = default_error_text(error);
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    response.results.push_back(arena, result);
  }
  return response;
}

CreatePartitionsResponse error_response(const CreatePartitionsRequest& request, ErrorCode error, Arena& arena) {
  CreatePartitionsResponse response;
  response.results.reserve(arena, request.topics.size());
  for (const auto& topic : request.topics) {
    auto result = item_error<CreatePartitionsResponse::CreatePartitionsTopicResult>(error);
    if (has_too_many_topics(request, error)) result.error_message = too_many_additional_partitions;
    result.name = topic.name;
    response.results.push_back(arena, result);
  }
  return response;
}

CreateTopicsResponse error_response(const CreateTopicsRequest& request, ErrorCode error, Arena& arena) {
  CreateTopicsResponse response;
  response.topics.reserve(arena, request.topics.size());
  for (const auto& topic : request.topics) {
    auto result = item_error<CreateTopicsResponse::CreatableTopicResult>(error);
    if (has_too_many_topics(request, error)) result.error_message = too_many_partitions;
    result.name = topic.name;
    response.topics.push_back(arena, result);
  }
  return response;
}

DeleteTopicsResponse error_response(const DeleteTopicsRequest& request, ErrorCode error, Arena& arena) {
  DeleteTopicsResponse response;
  response.responses.reserve(arena, request.topics.size() + request.topic_names.size());
  const auto add_error = [&](std::optional<std::string_view> name, TopicId id) {
    auto& result = response.responses.push_back(arena);
    result.name = name;
    result.topic_id = id;
    result.error_code = error;
    result.error_message = exception_text(error);
  };
  for (const auto& topic : request.topics) add_error(topic.name, topic.topic_id);      // version 6 and later
  for (const std::string_view name : request.topic_names) add_error(name, TopicId{});  // versions before 6
  return response;
}

AlterConfigsResponse error_response(const AlterConfigsRequest& request, ErrorCode error, Arena& arena) {
  return error_for_each_resource<AlterConfigsResponse>(request, error, arena);
}
IncrementalAlterConfigsResponse error_response(const IncrementalAlterConfigsRequest& request, ErrorCode error,
                                               Arena& arena) {
  return error_for_each_resource<IncrementalAlterConfigsResponse>(request, error, arena);
}

// The responses of AlterPartitionReassignments and ElectLeaders hold the error twice: for the whole request and for
// each partition.
AlterPartitionReassignmentsResponse error_response(const AlterPartitionReassignmentsRequest& request, ErrorCode error,
                                                   Arena& arena) {
  auto response = top_level_error<AlterPartitionReassignmentsResponse>(error);
  for (const auto& topic : request.topics) {
    auto& topic_result = response.responses.push_back(arena);
    topic_result.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto result = item_error<AlterPartitionReassignmentsResponse::ReassignablePartitionResponse>(error);
      result.partition_index = partition.partition_index;
      topic_result.partitions.push_back(arena, result);
    }
  }
  return response;
}

ElectLeadersResponse error_response(const ElectLeadersRequest& request, ErrorCode error, Arena& arena) {
  std::optional<std::string_view> text = exception_text(error);
  if (error == ErrorCode::invalid_request) {
    text = arena.copy("Unknown election type " + std::to_string(request.election_type));
  }
  auto response = top_level_error<ElectLeadersResponse>(error);
  for (const auto& topic : request.topic_partitions) {
    auto& topic_result = response.replica_election_results.push_back(arena);
    topic_result.topic = topic.topic;
    for (const PartitionIndex partition : topic.partitions) {
      auto& result = topic_result.partition_result.push_back(arena);
      result.partition_id = partition;
      result.error_code = error;
      result.error_message = text;
    }
  }
  return response;
}

ListPartitionReassignmentsResponse error_response(const ListPartitionReassignmentsRequest&, ErrorCode error, Arena&) {
  return top_level_error<ListPartitionReassignmentsResponse>(error);
}

SaslHandshakeResponse error_response(const SaslHandshakeRequest&, ErrorCode error, Arena&) {
  return top_level_error<SaslHandshakeResponse>(error);
}

SaslAuthenticateResponse error_response(const SaslAuthenticateRequest&, ErrorCode error, Arena&) {
  return top_level_error<SaslAuthenticateResponse>(error);
}

AlterClientQuotasResponse error_response(const AlterClientQuotasRequest& request, ErrorCode error, Arena& arena) {
  AlterClientQuotasResponse response;
  response.entries.reserve(arena, request.entries.size());
  for (const auto& requested : request.entries) {
    auto& entry = response.entries.push_back(arena);
    entry.error_code = error;
    entry.error_message = default_error_text(error);
    entry.entity.reserve(arena, requested.entity.size());
    for (const auto& part : requested.entity) entry.entity.push_back(arena, {part.entity_type, part.entity_name});
  }
  return response;
}

// The response has one result per user, sorted by name, even if the request names a user several times.
AlterUserScramCredentialsResponse error_response(const AlterUserScramCredentialsRequest& request, ErrorCode error,
                                                 Arena& arena) {
  std::vector<std::string_view> users;
  users.reserve(request.deletions.size() + request.upsertions.size());
  for (const auto& deletion : request.deletions) users.push_back(deletion.name);
  for (const auto& upsertion : request.upsertions) users.push_back(upsertion.name);
  std::ranges::sort(users);
  users.erase(std::ranges::unique(users).begin(), users.end());
  AlterUserScramCredentialsResponse response;
  response.results.reserve(arena, users.size());
  for (const std::string_view user : users) response.results.push_back(arena, {user, error, exception_text(error)});
  return response;
}

CreateAclsResponse error_response(const CreateAclsRequest& request, ErrorCode error, Arena& arena) {
  CreateAclsResponse response;
  response.results.reserve(arena, request.creations.size());
  const auto result = item_error<CreateAclsResponse::AclCreationResult>(error);
  for (std::size_t i = 0; i < request.creations.size(); ++i) response.results.push_back(arena, result);
  return response;
}

DeleteAclsResponse error_response(const DeleteAclsRequest& request, ErrorCode error, Arena& arena) {
  DeleteAclsResponse response;
  response.filter_results.reserve(arena, request.filters.size());
  const auto result = item_error<DeleteAclsResponse::DeleteAclsFilterResult>(error);
  for (std::size_t i = 0; i < request.filters.size(); ++i) response.filter_results.push_back(arena, result);
  return response;
}

DescribeAclsResponse error_response(const DescribeAclsRequest&, ErrorCode error, Arena&) {
  return top_level_error<DescribeAclsResponse>(error);
}

CreateDelegationTokenResponse error_response(const CreateDelegationTokenRequest&, ErrorCode error, Arena&) {
  auto response = top_level_error<CreateDelegationTokenResponse>(error);
  response.principal_type = response.token_requester_principal_type = "User";
  response.principal_name = response.token_requester_principal_name = "ANONYMOUS";
  response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;
  return response;
}

RenewDelegationTokenResponse error_response(const RenewDelegationTokenRequest&, ErrorCode error, Arena&) {
  return top_level_error<RenewDelegationTokenResponse>(error);
}

ExpireDelegationTokenResponse error_response(const ExpireDelegationTokenRequest&, ErrorCode error, Arena&) {
  return top_level_error<ExpireDelegationTokenResponse>(error);
}

}  // namespace hayward::core
