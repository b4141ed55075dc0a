// Limits on the number of items in one request. A request above its limit is refused before any item is processed.
// Kafka also refuses large user operations, but only after it has created more than 10,000 records for them.
// Owner: engine/core/control. Runs on any shard.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "engine/core/control/request/context.h"
#include "schemas/messages/alter_client_quotas_request.h"
#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_user_scram_credentials_request.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/create_acls_request.h"
#include "schemas/messages/create_delegation_token_request.h"
#include "schemas/messages/create_partitions_request.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/delete_acls_request.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/update_features_request.h"

namespace hayward::core {

// These requests can list every partition, config or ACL of a cluster, although few of them need a change. Tools do
// that: kafka-topics.sh --describe asks for the reassignments of all partitions, and MirrorMaker repeats all configs
// and ACLs. Long lists are handled in steps (node/requests/walk_in_parts.h), so only their memory is limited.
template <class Request>
inline constexpr bool may_list_the_cluster = std::is_same_v<Request, messages::ListPartitionReassignmentsRequest> ||
                                             std::is_same_v<Request, messages::AlterPartitionReassignmentsRequest> ||
                                             std::is_same_v<Request, messages::ElectLeadersRequest> ||
                                             std::is_same_v<Request, messages::IncrementalAlterConfigsRequest> ||
                                             std::is_same_v<Request, messages::CreateAclsRequest>;

// The sum of `count(item)` over all items. An item with the count 0 is counted as 1.
template <class Items, class Count>
std::size_t sum_over(const Items& items, Count&& count) {
  std::size_t sum = 0;
  for (const auto& item : items) sum += std::max<std::size_t>(count(item), 1);
  return sum;
}

// For user operations that change metadata, items_in() returns the number of changes that they ask for.

inline std::size_t items_in(const messages::CreateTopicsRequest& request) {
  return sum_over(request.topics, [](const auto& topic) { return 1 + topic.configs.size(); });
}
inline std::size_t items_in(const messages::DeleteTopicsRequest& request) {
  return request.topics.size() + request.topic_names.size();
}
inline std::size_t items_in(const messages::CreatePartitionsRequest& request) { return request.topics.size(); }
inline std::size_t items_in(const messages::AlterConfigsRequest& request) {
  return sum_over(request.resources, [](const auto& resource) { return resource.configs.size(); });
}
inline std::size_t configs_in(const messages::IncrementalAlterConfigsRequest& request) {
  return sum_over(request.resources, [](const auto& resource) { return resource.configs.size(); });
}
// A walk takes the resources one by one, so only the largest one counts.
inline std::size_t items_in(const messages::IncrementalAlterConfigsRequest& request) {
  if (request.resources.size() > max_listed_resources) return configs_in(request);
  std::size_t most = 0;
  for (const auto& resource : request.resources) most = std::max(most, resource.configs.size());
  return most;
}
inline std::size_t items_in(const messages::AlterClientQuotasRequest& request) {
  // A valid entity has at most two parts: user and client-id.
  return sum_over(request.entries,
                  [](const auto& entry) { return std::max(entry.ops.size(), entry.entity.size() / 2); });
}
inline std::size_t items_in(const messages::AlterUserScramCredentialsRequest& request) {
  return request.deletions.size() + request.upsertions.size();
}
inline std::size_t items_in(const messages::CreateAclsRequest& request) { return request.creations.size(); }
inline std::size_t items_in(const messages::DeleteAclsRequest& request) { return request.filters.size(); }
inline std::size_t items_in(const messages::CreateDelegationTokenRequest& request) { return request.renewers.size(); }
inline std::size_t items_in(const messages::UpdateFeaturesRequest& request) { return request.feature_updates.size(); }

// For requests that list partitions, items_in() returns the number of partitions. Their limits are higher, because most
// of these partitions usually need no change.
inline std::size_t items_in(const messages::ElectLeadersRequest& request) {
  return sum_over(request.topic_partitions, [](const auto& topic) { return topic.partitions.size(); });
}
inline std::size_t items_in(const messages::AlterPartitionReassignmentsRequest& request) {
  return sum_over(request.topics, [](const auto& topic) { return topic.partitions.size(); });
}
inline std::size_t items_in(const messages::ListPartitionReassignmentsRequest& request) {
  return sum_over(request.topics, [](const auto& topic) { return topic.partition_indexes.size(); });
}
inline std::size_t items_in(const messages::AssignReplicasToDirsRequest& request) {
  return sum_over(request.directories, [](const auto& directory) {
    return sum_over(directory.topics, [](const auto& topic) { return topic.partitions.size(); });
  });
}

// For requests that only read, items_in() returns the number of items that they list.
inline std::size_t items_in(const messages::DescribeConfigsRequest& request) {
  return sum_over(request.resources, [](const auto& resource) { return resource.configuration_keys.size(); });
}
inline std::size_t items_in(const messages::DescribeQuorumRequest& request) {
  return sum_over(request.topics, [](const auto& topic) { return topic.partitions.size(); });
}

// The limit for items_in(request).
template <class Request>
inline constexpr std::size_t max_items = max_records_per_user_operation;
template <>
inline constexpr std::size_t max_items<messages::ElectLeadersRequest> = max_answered_partitions;
template <>
inline constexpr std::size_t max_items<messages::AlterPartitionReassignmentsRequest> = max_answered_partitions;
template <>
inline constexpr std::size_t max_items<messages::ListPartitionReassignmentsRequest> = SIZE_MAX;
template <>
inline constexpr std::size_t max_items<messages::CreateAclsRequest> = max_listed_resources;
template <>  // a broker lists at most 2,250 partitions in one request, far fewer than this limit
inline constexpr std::size_t max_items<messages::AssignReplicasToDirsRequest> = 20'000;
template <>
inline constexpr std::size_t max_items<messages::DescribeConfigsRequest> = 50'000;

enum class OperationSize : std::uint8_t {
  fits,
  too_large,
  far_too_large,  // so large that even the error response must not list the items
};

template <class Request>
OperationSize size_of(const Request& request) {
  if constexpr (requires { items_in(request); }) {
    const std::size_t items = items_in(request);
    if (items > std::max(max_items<Request>, 3 * max_records_per_user_operation / 2))
      return OperationSize::far_too_large;
    if (items > max_items<Request>) return OperationSize::too_large;
  }
  return OperationSize::fits;
}

}  // namespace hayward::core
