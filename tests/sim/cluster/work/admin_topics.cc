// See admin.h. This file makes the requests about topics, partitions, configs and brokers.
#include <algorithm>
#include <iterator>
#include <map>

#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_configs_response.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"
#include "schemas/messages/create_partitions_request.h"
#include "schemas/messages/create_partitions_response.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "schemas/messages/update_features_request.h"
#include "schemas/messages/update_features_response.h"
#include "tests/sim/cluster/work/admin_call.h"
#include "tests/sim/cluster/work/replicas.h"

namespace hayward::sim {
namespace {

constexpr std::string_view data_topics[] = {"data-1", "data-2", "data-3", "risky-1"};
constexpr std::string_view min_isr_values[] = {"1", "2", "2", "3"};
constexpr std::string_view min_isr_key = "min.insync.replicas";
constexpr std::size_t max_partitions = 8;
constexpr std::int32_t election_timeout_ms = 900;
constexpr std::int8_t topic_resource = 2, broker_resource = 4;
constexpr std::int8_t set_config = 0, delete_config = 1;

}  // namespace

std::string_view Admin::any_topic() { return any_of(data_topics); }

// Returns up to `count` registered brokers in a random order.
Array<NodeId> Admin::any_brokers(std::size_t count) {
  std::vector<NodeId> left;
  for (const auto& [id, broker] : fresh_.image().cluster().brokers()) left.push_back(id);
  Array<NodeId> chosen;
  while (chosen.size() < count && !left.empty()) {
    const auto at = left.begin() + static_cast<std::ptrdiff_t>(prng_.below(left.size()));
    chosen.push_back(arena_, *at);
    left.erase(at);
  }
  return chosen;
}

void Admin::create_topic() {
  messages::CreateTopicsRequest request;
  for (const std::string_view name : data_topics) {
    if (fresh_.image().topics().find(name) != nullptr || prng_.chance(1, 4)) continue;
    auto& topic = request.topics.push_back(arena_);
    topic.name = name;
    topic.num_partitions = static_cast<std::int32_t>(1 + prng_.below(max_partitions / 2));
    topic.replication_factor = static_cast<std::int16_t>(2 + prng_.below(2));
    topic.configs.push_back(arena_, {"retention.ms", mark_.empty() ? new_mark() : std::string_view(mark_)});
    if (prng_.chance(2, 3)) topic.configs.push_back(arena_, {min_isr_key, any_of(min_isr_values)});
  }
  if (!request.topics.empty()) call<messages::CreateTopicsResponse>(request);
}

void Admin::delete_topic() {
  const core::Topic* topic = fresh_.image().topics().find(any_topic());
  if (topic == nullptr) return;
  messages::DeleteTopicsRequest request;
  request.timeout_ms = admin_timeout_ms;
  request.topics.push_back(arena_).topic_id = topic->id;
  call<messages::DeleteTopicsResponse>(request);
}

void Admin::create_partitions() {
  const core::Topic* topic = fresh_.image().topics().find(any_topic());
  if (topic == nullptr || topic->slots.size() >= max_partitions) return;
  messages::CreatePartitionsRequest request;
  request.timeout_ms = admin_timeout_ms;
  const auto count = static_cast<std::int32_t>(topic->slots.size() + 1 + prng_.below(2));
  request.topics.push_back(arena_, {.name = topic->name, .count = count}).assignments =
      Array<messages::CreatePartitionsRequest::CreatePartitionsAssignment>::null();
  call<messages::CreatePartitionsResponse>(request);
}

// A running reassignment is cancelled, gets any new target, or gets a target without the replicas that it adds.
void Admin::reassign() {
  const core::Topics& topics = fresh_.image().topics();
  const core::Topic* topic = topics.find(any_topic());
  if (!topics.reassigning().empty() && prng_.chance(1, 2)) topic = &topics.topic_of(*topics.reassigning().begin());
  if (topic == nullptr) return;
  messages::AlterPartitionReassignmentsRequest request;
  auto& wanted = request.topics.push_back(arena_, {.name = topic->name});
  for (const std::uint32_t slot : topic->slots) {
    const core::Partition& partition = topics.at_slot(slot);
    if (!prng_.chance(partition.is_reassigning() ? 3 : 1, 4)) continue;
    Array<NodeId>& target = wanted.partitions.push_back(arena_, {.partition_index = partition.index}).replicas;
    if (partition.is_reassigning() && prng_.chance(1, 3)) continue;
    if (partition.is_reassigning() && prng_.chance(1, 2)) {
      for (const NodeId node : partition.replicas()) {
        if (!core::Partition::contains(partition.adding_replicas(), node) && prng_.chance(2, 3))
          target.push_back(arena_, node);
      }
    } else {
      target = any_brokers(prng_.chance(1, 8) ? 1 : 2 + prng_.below(3));
    }
    rules_.requested(topic->name, partition.index, NodeSet(target.begin(), target.end()));
  }
  call<messages::AlterPartitionReassignmentsResponse>(request);
}

void Admin::elect_leaders() {
  messages::ElectLeadersRequest request;
  const std::string_view name = any_topic();
  if (name.starts_with(risky_topics)) request.election_type = 1;  // unclean
  auto& topic = request.topic_partitions.push_back(arena_, {.topic = name});
  for (std::size_t index = 0; index < max_partitions; ++index)
    topic.partitions.push_back(arena_, PartitionIndex{static_cast<std::int32_t>(index)});
  if (request.election_type == 0 && prng_.chance(1, 2)) request.topic_partitions = request.topic_partitions.null();
  request.timeout_ms = election_timeout_ms;
  std::map<PartitionKey, PartitionEpoch> before;
  for (const auto& [key, partition] : judge_.committed().partitions()) before[key] = partition.partition_epoch;
  call<messages::ElectLeadersResponse>(request, [this, before](const messages::ElectLeadersResponse& response) {
    for (const auto& of_topic : response.replica_election_results) {
      const core::Topic* known = fresh_.image().topics().find(of_topic.topic);
      for (const auto& result : of_topic.partition_result) {
        const auto old = known == nullptr ? before.end() : before.find({known->id, result.partition_id});
        if (result.error_code != ErrorCode::none || old == before.end()) continue;
        story_.count("C30");
        if (fresh_.image().topics().partition(*known, result.partition_id)->partition_epoch == old->second)
          judge_.report("C30: an election in " + known->name + " was acknowledged, but is not committed");
      }
    }
  });
}

void Admin::change_topic_configs() {
  messages::IncrementalAlterConfigsRequest request;
  auto& topic = request.resources.push_back(arena_, {topic_resource, any_topic()});
  topic.configs.push_back(arena_, {"retention.ms", set_config, new_mark()});
  const std::int8_t operation = prng_.chance(1, 5) ? delete_config : set_config;
  topic.configs.push_back(arena_, {min_isr_key, operation, any_of(min_isr_values)});
  if (topic.resource_name.starts_with(risky_topics))
    topic.configs.push_back(arena_,
                            {"unclean.leader.election.enable", set_config, prng_.chance(1, 2) ? "true" : "false"});
  call<messages::IncrementalAlterConfigsResponse>(request);
}

void Admin::replace_topic_configs() {
  messages::AlterConfigsRequest request;
  auto& topic = request.resources.push_back(arena_, {topic_resource, any_topic()});
  topic.configs.push_back(arena_, {"segment.ms", new_mark()});
  if (prng_.chance(2, 3)) topic.configs.push_back(arena_, {min_isr_key, any_of(min_isr_values)});
  call<messages::AlterConfigsResponse>(request);
}

void Admin::change_broker_configs() {
  messages::IncrementalAlterConfigsRequest request;
  auto& nodes = request.resources.push_back(arena_, {broker_resource, ""});
  if (prng_.chance(1, 2)) {
    nodes.configs.push_back(arena_, {min_isr_key, set_config, any_of(min_isr_values)});
  } else {
    if (prng_.chance(1, 2))
      nodes.resource_name = arena_.copy(std::to_string(controllers_[prng_.below(controllers_.size())]));
    const std::int8_t operation = prng_.chance(1, 4) ? delete_config : set_config;
    nodes.configs.push_back(arena_, {"max.connections", operation, arena_.copy(std::to_string(1000 + requests_))});
  }
  call<messages::IncrementalAlterConfigsResponse>(request);
}

void Admin::switch_elr() {
  constexpr std::int8_t upgrade = 1, safe_downgrade = 2;
  const bool is_enabled = fresh_.image().features().elr_enabled();
  if (is_enabled && prng_.chance(2, 3)) return;  // so that it is enabled most of the time
  messages::UpdateFeaturesRequest request;
  auto& update = request.feature_updates.push_back(arena_);
  update.feature = "eligible.leader.replicas.version";
  update.max_version_level = is_enabled ? 0 : 1;
  update.upgrade_type = is_enabled ? safe_downgrade : upgrade;
  call<messages::UpdateFeaturesResponse>(request);
}

// Sent in the name of a broker, which has moved some replicas to one of its directories.
void Admin::assign_to_directory() {
  const core::BrokerRegistration& broker = *fresh_.image().cluster().broker(any_brokers(1)[0]);
  if (broker.log_dirs.empty()) return;
  messages::AssignReplicasToDirsRequest request{broker.id, broker.epoch, {}};
  auto& directory = request.directories.push_back(arena_, {broker.log_dirs[prng_.below(broker.log_dirs.size())], {}});
  const core::Topics& topics = fresh_.image().topics();
  for (const core::Partition& partition : topics.replica_of(broker.id)) {
    if (prng_.chance(1, 2)) continue;
    auto& topic = directory.topics.push_back(arena_, {topics.topic_of(partition).id, {}});
    topic.partitions.push_back(arena_, {partition.index});
  }
  call<messages::AssignReplicasToDirsResponse>(request);
}

void Admin::unregister_broker() {
  const NodeId broker = any_brokers(1)[0];
  if (fresh_.image().cluster().broker(broker)->fenced || prng_.chance(1, 3))
    call<messages::UnregisterBrokerResponse>(messages::UnregisterBrokerRequest{broker});
}

}  // namespace hayward::sim
