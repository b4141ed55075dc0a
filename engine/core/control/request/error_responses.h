// Responses that refuse a whole request with one error, like getErrorResponse() in Kafka. Some APIs have a field for
// the error of the whole request. The others repeat the error for each item.
// Owner: engine/core/control. Runs on shard 0.
#pragma once

#include <type_traits>

#include "engine/core/control/request/error_text.h"
#include "schemas/messages/add_raft_voter_request.h"
#include "schemas/messages/add_raft_voter_response.h"
#include "schemas/messages/allocate_producer_ids_request.h"
#include "schemas/messages/allocate_producer_ids_response.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_client_quotas_response.h"
#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_configs_response.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/alter_user_scram_credentials_request.h"
#include "schemas/messages/alter_user_scram_credentials_response.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"
#include "schemas/messages/begin_quorum_epoch_request.h"
#include "schemas/messages/begin_quorum_epoch_response.h"
#include "schemas/messages/broker_heartbeat_request.h"
#include "schemas/messages/broker_heartbeat_response.h"
#include "schemas/messages/broker_registration_request.h"
#include "schemas/messages/broker_registration_response.h"
#include "schemas/messages/controller_registration_request.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/create_delegation_token_request.h"
#include "schemas/messages/create_delegation_token_response.h"
#include "schemas/messages/create_partitions_request.h"
#include "schemas/messages/create_partitions_response.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_acls_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/describe_acls_request.h"
#include "schemas/messages/describe_acls_response.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/end_quorum_epoch_request.h"
#include "schemas/messages/end_quorum_epoch_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/expire_delegation_token_request.h"
#include "schemas/messages/expire_delegation_token_response.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/messages/hayward_broker_addresses_response.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "schemas/messages/hayward_transfer_request.h"
#include "schemas/messages/hayward_transfer_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/list_partition_reassignments_response.h"
#include "schemas/messages/remove_raft_voter_request.h"
#include "schemas/messages/remove_raft_voter_response.h"
#include "schemas/messages/renew_delegation_token_request.h"
#include "schemas/messages/renew_delegation_token_response.h"
#include "schemas/messages/sasl_authenticate_request.h"
#include "schemas/messages/sasl_authenticate_response.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/messages/sasl_handshake_response.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "schemas/messages/unregister_controller_request.h"
#include "schemas/messages/unregister_controller_response.h"
#include "schemas/messages/update_features_request.h"
#include "schemas/messages/update_features_response.h"
#include "schemas/messages/update_raft_voter_request.h"
#include "schemas/messages/update_raft_voter_response.h"
#include "schemas/messages/vote_request.h"
#include "schemas/messages/vote_response.h"
#include "schemas/runtime/arena.h"
#include "schemas/runtime/error_code.h"

namespace hayward::core {

messages::AddRaftVoterResponse error_response(const messages::AddRaftVoterRequest&, ErrorCode, Arena&);
messages::AllocateProducerIdsResponse error_response(const messages::AllocateProducerIdsRequest&, ErrorCode, Arena&);
messages::AlterClientQuotasResponse error_response(const messages::AlterClientQuotasRequest&, ErrorCode, Arena&);
messages::AlterConfigsResponse error_response(const messages::AlterConfigsRequest&, ErrorCode, Arena&);
messages::AlterPartitionResponse error_response(const messages::AlterPartitionRequest&, ErrorCode, Arena&);
messages::AlterPartitionReassignmentsResponse error_response(const messages::AlterPartitionReassignmentsRequest&,
                                                             ErrorCode, Arena&);
messages::AlterUserScramCredentialsResponse error_response(const messages::AlterUserScramCredentialsRequest&, ErrorCode,
                                                           Arena&);
messages::ApiVersionsResponse error_response(const messages::ApiVersionsRequest&, ErrorCode, Arena&);
messages::AssignReplicasToDirsResponse error_response(const messages::AssignReplicasToDirsRequest&, ErrorCode, Arena&);
messages::BeginQuorumEpochResponse error_response(const messages::BeginQuorumEpochRequest&, ErrorCode, Arena&);
messages::BrokerHeartbeatResponse error_response(const messages::BrokerHeartbeatRequest&, ErrorCode, Arena&);
messages::BrokerRegistrationResponse error_response(const messages::BrokerRegistrationRequest&, ErrorCode, Arena&);
messages::ControllerRegistrationResponse error_response(const messages::ControllerRegistrationRequest&, ErrorCode,
                                                        Arena&);
messages::CreateAclsResponse error_response(const messages::CreateAclsRequest&, ErrorCode, Arena&);
messages::CreateDelegationTokenResponse error_response(const messages::CreateDelegationTokenRequest&, ErrorCode,
                                                       Arena&);
messages::CreatePartitionsResponse error_response(const messages::CreatePartitionsRequest&, ErrorCode, Arena&);
messages::CreateTopicsResponse error_response(const messages::CreateTopicsRequest&, ErrorCode, Arena&);
messages::DeleteAclsResponse error_response(const messages::DeleteAclsRequest&, ErrorCode, Arena&);
messages::DeleteTopicsResponse error_response(const messages::DeleteTopicsRequest&, ErrorCode, Arena&);
messages::DescribeAclsResponse error_response(const messages::DescribeAclsRequest&, ErrorCode, Arena&);
messages::DescribeClusterResponse error_response(const messages::DescribeClusterRequest&, ErrorCode, Arena&);
messages::DescribeConfigsResponse error_response(const messages::DescribeConfigsRequest&, ErrorCode, Arena&);
messages::DescribeQuorumResponse error_response(const messages::DescribeQuorumRequest&, ErrorCode, Arena&);
messages::ElectLeadersResponse error_response(const messages::ElectLeadersRequest&, ErrorCode, Arena&);
messages::EndQuorumEpochResponse error_response(const messages::EndQuorumEpochRequest&, ErrorCode, Arena&);
messages::EnvelopeResponse error_response(const messages::EnvelopeRequest&, ErrorCode, Arena&);
messages::ExpireDelegationTokenResponse error_response(const messages::ExpireDelegationTokenRequest&, ErrorCode,
                                                       Arena&);
messages::HaywardBrokerAddressesResponse error_response(const messages::HaywardBrokerAddressesRequest&, ErrorCode,
                                                        Arena&);
messages::HaywardStatusResponse error_response(const messages::HaywardStatusRequest&, ErrorCode, Arena&);
messages::HaywardTransferResponse error_response(const messages::HaywardTransferRequest&, ErrorCode, Arena&);
messages::IncrementalAlterConfigsResponse error_response(const messages::IncrementalAlterConfigsRequest&, ErrorCode,
                                                         Arena&);
messages::ListPartitionReassignmentsResponse error_response(const messages::ListPartitionReassignmentsRequest&,
                                                            ErrorCode, Arena&);
messages::RemoveRaftVoterResponse error_response(const messages::RemoveRaftVoterRequest&, ErrorCode, Arena&);
messages::RenewDelegationTokenResponse error_response(const messages::RenewDelegationTokenRequest&, ErrorCode, Arena&);
messages::SaslAuthenticateResponse error_response(const messages::SaslAuthenticateRequest&, ErrorCode, Arena&);
messages::SaslHandshakeResponse error_response(const messages::SaslHandshakeRequest&, ErrorCode, Arena&);
messages::UnregisterBrokerResponse error_response(const messages::UnregisterBrokerRequest&, ErrorCode, Arena&);
messages::UnregisterControllerResponse error_response(const messages::UnregisterControllerRequest&, ErrorCode, Arena&);
messages::UpdateFeaturesResponse error_response(const messages::UpdateFeaturesRequest&, ErrorCode, Arena&);
messages::UpdateRaftVoterResponse error_response(const messages::UpdateRaftVoterRequest&, ErrorCode, Arena&);
messages::VoteResponse error_response(const messages::VoteRequest&, ErrorCode, Arena&);

// True if an error response to this type of request has the error in one field, and lists no items.
template <class Request>
inline constexpr bool has_single_error =
    requires(const Request& request, Arena& arena) { error_response(request, ErrorCode::none, arena).error_code; } &&
    !std::is_same_v<Request, messages::ElectLeadersRequest> &&
    !std::is_same_v<Request, messages::AlterPartitionReassignmentsRequest>;

}  // namespace hayward::core
