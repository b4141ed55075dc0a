// Limits on the number of items in one request. A request above its limit is refused before any item is processed.
// Tools list every partition, config or ACL of a cluster, although few of them need a change. So these limits only
// bound the memory and the length of a step. As in Kafka, the handlers limit the records that a request needs.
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

// The sum of `count(item)` over all items. An item with the count 0 is counted as 1.
template <class Items, class Count>
std::size_t sum_over(const Items& items, Count&& count) {
  std::size_t sum = 0;
  for (const auto& item : items) sum += std::max<std::size_t>(count(item), 1);
  return sum;
}

// The largest `count(item)` of all items.
template <class Items, class Count>
std::size_t most_of(const Items& items, Count&& count) {
  std::size_t most = 0;
  for (const auto& item : items) most = std::max<std::size_t>(most, count(item));
  return most;
}

// items_in() returns the number of items in the list of a request. Most responses have a result for each of them.

inline std::size_t items_in(const messages::CreateTopicsRequest& request) { return request.topics.size(); }
inline std::size_t items_in(const messages::DeleteTopicsRequest& request) {
  return request.topics.size() + request.topic_names.size();
}
inline std::size_t items_in(const messages::CreatePartitionsRequest& request) { return request.topics.size(); }
inline std::size_t items_in(const messages::AlterConfigsRequest& request) { return request.resources.size(); }
inline std::size_t items_in(const messages::IncrementalAlterConfigsRequest& request) {
  return request.resources.size();
}
inline std::size_t items_in(const messages::DescribeConfigsRequest& request) { return request.resources.size(); }
inline std::size_t items_in(const messages::AlterClientQuotasRequest& request) { return request.entries.size(); }
inline std::size_t items_in(const messages::AlterUserScramCredentialsRequest& request) {
  return request.deletions.size() + request.upsertions.size();
}
inline std::size_t items_in(const messages::CreateAclsRequest& request) { return request.creations.size(); }
inline std::size_t items_in(const messages::DeleteAclsRequest& request) { return request.filters.size(); }
inline std::size_t items_in(const messages::CreateDelegationTokenRequest& request) { return request.renewers.size(); }
inline std::size_t items_in(const messages::UpdateFeaturesRequest& request) { return request.feature_updates.size(); }

// For requests that list partitions, items_in() returns the number of partitions.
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
inline std::size_t items_in(const messages::DescribeQuorumRequest& request) {
  return sum_over(request.topics, [](const auto& topic) { return topic.partitions.size(); });
}

// The limit for items_in(request). Above it, even an error response would be too large if it listed the items.
template <class Request>
inline constexpr std::size_t max_items = max_listed_resources / 2;
template <>
inline constexpr std::size_t max_items<messages::DeleteTopicsRequest> = max_listed_resources;
template <>
inline constexpr std::size_t max_items<messages::AlterConfigsRequest> = max_listed_resources;
template <>
inline constexpr std::size_t max_items<messages::IncrementalAlterConfigsRequest> = max_listed_resources;
template <>
inline constexpr std::size_t max_items<messages::CreateAclsRequest> = max_listed_resources;
template <>
inline constexpr std::size_t max_items<messages::ElectLeadersRequest> = max_answered_partitions;
template <>
inline constexpr std::size_t max_items<messages::AlterPartitionReassignmentsRequest> = max_answered_partitions;
template <>
inline constexpr std::size_t max_items<messages::ListPartitionReassignmentsRequest> = SIZE_MAX;
template <>  // a broker lists at most 2,250 partitions in one request, far fewer than this limit
inline constexpr std::size_t max_items<messages::AssignReplicasToDirsRequest> = 20'000;
template <>
inline constexpr std::size_t max_items<messages::CreateDelegationTokenRequest> = max_records_per_user_operation;
template <>
inline constexpr std::size_t max_items<messages::UpdateFeaturesRequest> = max_records_per_user_operation;
template <>
inline constexpr std::size_t max_items<messages::DescribeQuorumRequest> = max_records_per_user_operation;

// The configs of all resources, for AlterConfigs and IncrementalAlterConfigs.
template <class Request>
std::size_t configs_in(const Request& request) {
  return sum_over(request.resources, [](const auto& resource) { return resource.configs.size(); });
}

// The number of items, or that of their parts if they have lists of their own.
template <class Request>
std::size_t work_of(const Request& request) {
  if constexpr (requires { request.resources; }) return configs_in(request);
  else if constexpr (requires { request.entries; })
    return sum_over(request.entries, [](const auto& entry) { return std::max(entry.entity.size(), entry.ops.size()); });
  else return items_in(request);
}

// Whether one step would have too much work with this request. Kafka has the same limit for the topics of CreateTopics
// and CreatePartitions. A walk (node/requests/walk_in_parts.h) takes the items one by one, so only the largest counts.
template <class Request>
bool exceeds_a_step(const Request& request) {
  constexpr std::size_t most = max_records_per_user_operation;
  if constexpr (std::is_same_v<Request, messages::CreateTopicsRequest> ||
                std::is_same_v<Request, messages::CreatePartitionsRequest>) {
    return request.topics.size() > most;
  } else if constexpr (std::is_same_v<Request, messages::AlterClientQuotasRequest>) {
    return most_of(request.entries, [](const auto& entry) { return entry.entity.size() + entry.ops.size(); }) > most;
  } else if constexpr (requires { request.resources[0].configs; }) {
    return most_of(request.resources, [](const auto& resource) { return resource.configs.size(); }) > most;
  } else if constexpr (requires { request.resources[0].configuration_keys; }) {
    return most_of(request.resources, [](const auto& resource) { return resource.configuration_keys.size(); }) > most;
  } else {
    return false;
  }
}

}  // namespace hayward::core
