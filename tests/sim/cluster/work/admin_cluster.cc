// See admin.h. This file makes the requests about security, quotas and controllers, and those that only read.
#include <algorithm>

#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_client_quotas_response.h"
#include "schemas/messages/alter_user_scram_credentials_request.h"
#include "schemas/messages/alter_user_scram_credentials_response.h"
#include "schemas/messages/api_versions_request.h"
#include "schemas/messages/api_versions_response.h"
#include "schemas/messages/controller_registration_request.h"
#include "schemas/messages/controller_registration_response.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_acls_response.h"
#include "schemas/messages/create_delegation_token_request.h"
#include "schemas/messages/create_delegation_token_response.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_acls_response.h"
#include "schemas/messages/describe_acls_request.h"
#include "schemas/messages/describe_acls_response.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/expire_delegation_token_request.h"
#include "schemas/messages/expire_delegation_token_response.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/messages/hayward_broker_addresses_response.h"
#include "schemas/messages/hayward_status_request.h"
#include "schemas/messages/hayward_status_response.h"
#include "schemas/messages/hayward_transfer_request.h"
#include "schemas/messages/hayward_transfer_response.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/list_partition_reassignments_response.h"
#include "schemas/messages/renew_delegation_token_request.h"
#include "schemas/messages/renew_delegation_token_response.h"
#include "schemas/messages/sasl_authenticate_request.h"
#include "schemas/messages/sasl_authenticate_response.h"
#include "schemas/messages/sasl_handshake_request.h"
#include "schemas/messages/sasl_handshake_response.h"
#include "schemas/messages/unregister_controller_request.h"
#include "schemas/messages/unregister_controller_response.h"
#include "tests/sim/cluster/work/admin_call.h"
#include "tests/sim/cluster/work/derived_state.h"

namespace hayward::sim {
namespace {

constexpr std::int8_t any_value = 1;  // in the filters for ACLs
constexpr std::int8_t acl_topic = 2, acl_cluster = 4;
constexpr std::int8_t acl_operations[] = {2, 5, 7, 8, 9, 11};  // all, and those that the cluster has
constexpr std::string_view acl_principals[] = {"User:alice", "User:bob", "User:*"};
constexpr std::string_view token_owner = "alice";
constexpr std::size_t max_tokens = 2;

}  // namespace

void Admin::create_acls() {
  constexpr std::int8_t literal = 3, deny = 2, allow = 3;
  if (fresh_.image().acls().all().size() > 12) return;
  messages::CreateAclsRequest request;
  for (std::uint64_t left = 1 + prng_.below(4); left > 0; --left) {
    const bool is_first = request.creations.empty();
    request.creations.push_back(arena_, {.resource_type = is_first ? acl_topic : acl_cluster,
                                         .resource_name = is_first ? new_mark() : core::cluster_resource_name,
                                         .resource_pattern_type = literal,
                                         .principal = any_of(acl_principals),
                                         .host = "*",
                                         .operation = any_of(acl_operations),
                                         .permission_type = prng_.chance(1, 4) ? deny : allow});
  }
  call<messages::CreateAclsResponse>(request);
}

void Admin::delete_acls() {
  messages::DeleteAclsRequest request;
  request.filters.push_back(
      arena_, {any_value, std::nullopt, any_value, any_of(acl_principals), std::nullopt, any_value, any_value});
  call<messages::DeleteAclsResponse>(request);
}

void Admin::change_scram() {
  constexpr std::int32_t iterations = 4096;
  messages::AlterUserScramCredentialsRequest request;
  const std::string_view user = any_of(forwarded_users);
  const auto mechanism = static_cast<std::int8_t>(1 + prng_.below(2));
  if (prng_.chance(1, 3)) request.deletions.push_back(arena_, {user, mechanism});
  else request.upsertions.push_back(arena_, {user, mechanism, iterations, as_bytes(new_mark()), as_bytes("secret")});
  call<messages::AlterUserScramCredentialsResponse>(request);
}

// The administrator keeps a few tokens. All others have a short life, and the controller removes them.
void Admin::create_token() {
  const bool is_kept = tokens_.size() < max_tokens;
  if (!is_kept && !prng_.chance(1, 8)) return;
  messages::CreateDelegationTokenRequest request;
  request.max_lifetime_ms = is_kept ? -1 : 1000;
  request.renewers.push_back(arena_, {"User", new_mark()});
  if (prng_.chance(7, 8)) user_ = token_owner;
  call<messages::CreateDelegationTokenResponse>(request, [this, is_kept](const auto& response) {
    if (response.error_code != ErrorCode::none || !is_kept) return;
    tokens_.push_back({std::string(response.token_id), {response.hmac.begin(), response.hmac.end()}});
  });
}

void Admin::renew_token() {
  if (tokens_.empty()) return;
  const Token& token = tokens_[prng_.below(tokens_.size())];
  if (prng_.chance(7, 8)) user_ = token_owner;
  call<messages::RenewDelegationTokenResponse>(
      messages::RenewDelegationTokenRequest{token.hmac, -1}, [this, id = token.id](const auto& response) {
        if (response.error_code == ErrorCode::delegation_token_not_found)
          judge_.report("C23: the active controller does not find the valid delegation token " + id);
      });
}

void Admin::expire_token() {
  if (tokens_.size() < max_tokens) return;
  const auto at = tokens_.begin() + static_cast<std::ptrdiff_t>(prng_.below(tokens_.size()));
  if (prng_.chance(7, 8)) user_ = token_owner;
  call<messages::ExpireDelegationTokenResponse>(messages::ExpireDelegationTokenRequest{at->hmac, -1});
  tokens_.erase(at);
}

void Admin::change_quotas() {
  constexpr std::string_view addresses[] = {"10.1.1.1", "10.1.1.2"};
  messages::AlterClientQuotasRequest request;
  auto& entry = request.entries.push_back(arena_);
  const bool is_address = prng_.chance(1, 2);
  entry.entity.push_back(arena_,
                         {is_address ? "ip" : "user", is_address ? any_of(addresses) : any_of(forwarded_users)});
  auto& change = entry.ops.push_back(arena_);
  change.key = is_address ? "connection_creation_rate" : "controller_mutation_rate";
  change.value = static_cast<double>(1 + prng_.below(20));
  change.remove = prng_.chance(1, 3);
  call<messages::AlterClientQuotasResponse>(request);
}

// Registers or removes a controller that is not a member of the quorum.
void Admin::change_controllers() {
  constexpr NodeId stranger{9};
  if (fresh_.image().cluster().controller(stranger) != nullptr)
    return call<messages::UnregisterControllerResponse>(messages::UnregisterControllerRequest{stranger});
  messages::ControllerRegistrationRequest request;
  request.controller_id = stranger;
  request.incarnation_id = IncarnationId{prng_.uuid()};
  request.listeners.push_back(arena_, {"CONTROLLER", "host-9", Machine::tcp_port, 0});
  call<messages::ControllerRegistrationResponse>(request);
}

void Admin::transfer_leadership() {
  const NodeId voter{controllers_[prng_.below(controllers_.size())]};
  call<messages::HaywardTransferResponse>(messages::HaywardTransferRequest{judge_.committed_epoch(), voter});
}

void Admin::describe() {
  using namespace messages;
  switch (prng_.below(10)) {
    case 8: return call<HaywardBrokerAddressesResponse>(HaywardBrokerAddressesRequest{});
    case 0: return call<ApiVersionsResponse>(ApiVersionsRequest{"simulator", "1"});
    case 1: return call<SaslHandshakeResponse>(SaslHandshakeRequest{"PLAIN"});
    case 2: return call<SaslAuthenticateResponse>(SaslAuthenticateRequest{});
    case 3: return call<HaywardStatusResponse>(HaywardStatusRequest{});
    case 4: return call<DescribeClusterResponse>(DescribeClusterRequest{.endpoint_type = 2});
    case 5: return call<ListPartitionReassignmentsResponse>(ListPartitionReassignmentsRequest{});
    case 6:
      return call<DescribeAclsResponse>(
          DescribeAclsRequest{any_value, std::nullopt, any_value, std::nullopt, std::nullopt, any_value, any_value});
    case 7: {
      DescribeQuorumRequest request;
      request.topics.push_back(arena_, {.topic_name = "__cluster_metadata"}).partitions.push_back(arena_);
      return call<DescribeQuorumResponse>(request);
    }
    default: {
      DescribeConfigsRequest request;
      for (std::uint64_t left = 1 + prng_.below(4); left > 0; --left)
        request.resources.push_back(arena_, {acl_topic, any_topic(), Array<std::string_view>::null()});
      return call<DescribeConfigsResponse>(request);
    }
  }
}

}  // namespace hayward::sim
