// See kafka_admin.h.
#include "tools/commands/replicas/kafka/kafka_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

#include "engine/core/marks.h"
#include "schemas/broker_messages/alter_replica_log_dirs_request.h"
#include "schemas/broker_messages/alter_replica_log_dirs_response.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tools/commands/replicas/kafka/reader.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools::replicas {
namespace {

// A controller refuses a request with more than 10,000 records.
constexpr std::size_t changes_in_one_request = 2000;
constexpr std::int8_t preferred_election = 0, unclean_election = 1;
constexpr const char* alter_right = "Alter on the cluster";

template <class T, class Send>
void in_parts(std::span<const T> all, Send&& send) {
  for (std::size_t at = 0; at < all.size(); at += changes_in_one_request)
    send(all.subspan(at, std::min(changes_in_one_request, all.size() - at)));
}

// A TopicChange stands for a broker if `type` says so.
messages::IncrementalAlterConfigsRequest configs_request(Arena& arena, std::int8_t type,
                                                         std::span<const TopicChange> changes, bool validate_only) {
  messages::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  for (const TopicChange& each : changes) {
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = type;
    resource.resource_name = each.topic;
    for (const ConfigChange& change : each.changes) {
      auto& config = resource.configs.push_back(arena);
      config.name = change.key;
      config.config_operation = static_cast<std::int8_t>(change.operation);
      config.value = change.value;
      if (change.operation == ConfigChange::Operation::remove) config.value = std::nullopt;
    }
  }
  return request;
}

// The result is valid until the next call of `controller`.
auto alter_at_controller(Client& controller, NodeId broker, const ConfigChanges& changes, bool validate_only) {
  Arena arena;
  const TopicChange of_broker[] = {{std::to_string(broker.value), changes}};
  const auto response = controller.call<messages::IncrementalAlterConfigsResponse>(
      configs_request(arena, broker_resource, of_broker, validate_only), 1);
  if (!response) throw Unavailable(response.error());
  if (response->responses.size() != 1) throw Unavailable("the controller leaves out the result of a change");
  return response->responses[0];
}

void alter_configs(Connection& broker, std::int8_t type, const std::vector<TopicChange>& changes, bool validate_only) {
  in_parts(std::span(changes), [&](std::span<const TopicChange> part) {
    Arena arena;
    const auto request = configs_request(arena, type, part, validate_only);
    for (const auto& result : broker.call<messages::IncrementalAlterConfigsResponse>(request, 1).responses) {
      if (result.error_code == ErrorCode::unknown_topic_or_partition) continue;  // it was deleted a moment ago
      check(result.error_code, result.error_message,
            type == topic_resource ? fmt::format("AlterConfigs on the topic {}", result.resource_name)
                                   : "AlterConfigs on the cluster");
    }
  });
}

template <class T>
std::map<std::string_view, std::vector<const T*>> by_topic(std::span<const T> items) {
  std::map<std::string_view, std::vector<const T*>> groups;
  for (const T& item : items) groups[item.topic->name].push_back(&item);
  return groups;
}

void add_refusal(std::vector<Refusal>& refusals, std::string_view topic, PartitionIndex index, ErrorCode code,
                 std::optional<std::string_view> message) {
  if (code == ErrorCode::none) return;
  if (code == ErrorCode::cluster_authorization_failed) lack_right(alter_right);
  refusals.push_back({fmt::format("{}-{}", topic, index.value), code,
                      std::string(message.value_or("").empty() ? name(code) : *message)});
}

std::vector<Refusal> elect_leaders(Connection& broker, std::int8_t type, std::string_view client_id,
                                   const std::vector<PartitionRef>& partitions) {
  Arena arena;
  messages::ElectLeadersRequest request;
  request.election_type = type;
  request.timeout_ms = std::min(request_ms, broker.timeout_ms());  // a large election takes most of this time
  for (const auto& [name, of_topic] : by_topic(std::span(partitions))) {
    auto& topic = request.topic_partitions.push_back(arena);
    topic.topic = name;
    for (const PartitionRef* each : of_topic) topic.partitions.push_back(arena, each->partition->index);
  }
  const auto response = broker.call<messages::ElectLeadersResponse>(request, 2, client_id);
  check(response.error_code, std::nullopt, alter_right);
  std::vector<Refusal> refusals;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      if (type == unclean_election || result.error_code != ErrorCode::election_not_needed)
        add_refusal(refusals, topic.topic, result.partition_id, result.error_code, result.error_message);
    }
  }
  return refusals;
}

}  // namespace

Cluster KafkaAdmin::read(Reading reading) {
  try {
    return reader_.read(reading);
  } catch (const Unavailable&) {
    connections_.try_another();  // this broker may be cut off from the controllers
    throw;
  }
}

void KafkaAdmin::check_rights(const std::vector<std::string>& topics) {
  if (!topics.empty() && !reader_.may_alter_cluster()) lack_right(alter_right);
  const ConfigChange mark{ConfigChange::Operation::set, std::string(core::moving_mark), "true"};
  alter_configs(connections_.any(), broker_resource, {{"", {mark}}}, true);
  std::vector<TopicChange> changes;
  changes.reserve(topics.size());
  for (const std::string& topic : topics)
    changes.push_back({topic, {{ConfigChange::Operation::set, follower_list, "0:0"}}});
  alter_configs(connections_.any(), topic_resource, changes, true);
}

void KafkaAdmin::change_cluster(const ConfigChanges& changes) {
  alter_configs(connections_.any(), broker_resource, {{"", changes}}, false);
}

// Only the broker itself accepts a config with its id.
void KafkaAdmin::change_broker(NodeId broker, const ConfigChanges& changes) {
  reader_.forget(broker);
  alter_configs(connections_.to(broker), broker_resource, {{std::to_string(broker.value), changes}}, false);
}

// The address of a controller can lead to another cluster from this machine, for example if it is localhost.
Client KafkaAdmin::connect_to_controller() {
  if (reader_.controllers().empty()) throw Stop(exit_failed, "the brokers do not tell the controllers' addresses");
  LeaderSearchOptions search;
  search.servers = reader_.controllers();
  search.security = of_controllers_;
  search.timeout_ms = connections_.any().timeout_ms();
  auto leader = find_leader(search);
  if (!leader) {
    // The first sentence advises a recovery, but the brokers have just reached the leader.
    const std::string& line = leader.error().line;
    throw Stop(exit_failed, "the active controller is out of reach" +
                                line.substr(std::min(line.find(". "), line.size())) +
                                ". If the controllers need other settings for TLS or SASL, add --controller-config");
  }
  if (!leader->told_cluster_id)
    throw Stop(exit_failed, leader->address + " does not name its cluster, which needs the right Alter");
  if (leader->view.cluster_id != reader_.cluster_id()) {
    throw Stop(exit_failed, "{}: expected the cluster {}, found {}", leader->address, reader_.cluster_id(),
               leader->view.cluster_id);
  }
  leader->client.set_timeout(search.timeout_ms);
  return std::move(leader->client);
}

// A controller does not describe the configs of a broker either. But it lets a client only shorten the list of cordoned
// directories, so it accepts "*" in a dry run exactly if that is the present value.
bool KafkaAdmin::has_full_cordon_at_controller(NodeId broker) {
  if (!knows_cordons(connections_.any().peer())) return false;
  Client controller = connect_to_controller();
  const auto result = alter_at_controller(controller, broker, {{ConfigChange::Operation::set, cordon, "*"}}, true);
  if (result.error_code == ErrorCode::invalid_config) return false;
  check(result.error_code, result.error_message, "AlterConfigs on the cluster");
  return true;
}

void KafkaAdmin::change_broker_at_controller(NodeId broker, const ConfigChanges& changes) {
  Client controller = connect_to_controller();
  const auto result = alter_at_controller(controller, broker, changes, false);
  check(result.error_code, result.error_message, "AlterConfigs on the cluster");
}

void KafkaAdmin::change_topics(const std::vector<TopicChange>& changes) {
  for (const TopicChange& change : changes) reader_.forget(change.topic);
  alter_configs(connections_.any(), topic_resource, changes, false);
}

std::vector<Refusal> KafkaAdmin::place(NodeId broker, const std::vector<Placement>& placements) {
  std::map<std::string_view, std::vector<PartitionRef>> by_directory;
  for (const Placement& placement : placements) by_directory[placement.directory].push_back(placement);
  Arena arena;
  broker_messages::AlterReplicaLogDirsRequest request;
  for (const auto& [path, partitions] : by_directory) {
    auto& directory = request.dirs.push_back(arena);
    directory.path = path;
    for (const auto& [name, of_topic] : by_topic(std::span(partitions))) {
      auto& topic = directory.topics.push_back(arena);
      topic.name = name;
      for (const PartitionRef* each : of_topic) topic.partitions.push_back(arena, each->partition->index);
    }
  }
  std::vector<Refusal> refusals;
  for (const auto& topic :
       connections_.to(broker).call<broker_messages::AlterReplicaLogDirsResponse>(request, 2).results) {
    for (const auto& result : topic.partitions) {
      // The broker has no such replica yet, and says so. It remembers the directory all the same.
      if (result.error_code != ErrorCode::replica_not_available)
        add_refusal(refusals, topic.topic_name, result.partition_index, result.error_code, std::nullopt);
    }
  }
  return refusals;
}

std::vector<Refusal> KafkaAdmin::reassign(const std::vector<Reassignment>& reassignments, bool may_change_factor) {
  std::vector<Refusal> refusals;
  in_parts(std::span(reassignments), [&](std::span<const Reassignment> part) {
    Arena arena;
    messages::AlterPartitionReassignmentsRequest request;
    request.timeout_ms = request_ms;
    for (const auto& [name, of_topic] : by_topic(part)) {
      auto& topic = request.topics.push_back(arena);
      topic.name = name;
      for (const Reassignment* each : of_topic) {
        auto& partition = topic.partitions.push_back(arena);
        partition.partition_index = each->partition->index;
        if (each->target) partition.replicas = std::span<const NodeId>(*each->target);
      }
    }
    // From Kafka 4.1 on, the controller can refuse a target that was planned for another number of replicas.
    Connection& broker = connections_.any();
    const std::int16_t version = broker.knows(request.api_key, 1) ? 1 : 0;
    request.allow_replication_factor_change = may_change_factor || version == 0;
    const auto response = broker.call<messages::AlterPartitionReassignmentsResponse>(request, version);
    check(response.error_code, response.error_message, alter_right);
    for (const auto& topic : response.responses) {
      for (const auto& result : topic.partitions)
        add_refusal(refusals, topic.name, result.partition_index, result.error_code, result.error_message);
    }
  });
  return refusals;
}

std::vector<Refusal> KafkaAdmin::elect_preferred(const std::vector<PartitionRef>& partitions) {
  return elect_leaders(connections_.any(), preferred_election, usual_client_id, partitions);
}

std::vector<LogPosition> KafkaAdmin::find_in_logs(LogPlace place, const std::vector<LogQuestion>& questions) {
  return ask_about_logs(connections_, place, questions);
}

void KafkaAdmin::check_right_to_elect() {
  if (!reader_.may_alter_cluster()) lack_right(alter_right);
}

std::vector<Refusal> KafkaAdmin::elect_unclean(const std::vector<PartitionRef>& partitions, bool only_first) {
  return elect_leaders(connections_.any(), unclean_election, only_first ? core::choosing_client_id : usual_client_id,
                       partitions);
}

std::vector<Nodes> KafkaAdmin::find_successors(const std::vector<PartitionRef>& partitions) {
  try {
    return ask_for_successors(connections_.any(), partitions);
  } catch (const Unavailable&) {
    connections_.try_another();
    throw;
  }
}

// Every controller refuses a topic without a name. Hayward does so with this client id as the text.
bool KafkaAdmin::can_choose_leaders() {
  const Topic nameless{};
  const Partition first{PartitionIndex{0}};
  const std::vector<Refusal> refusals = elect_unclean({{&nameless, &first}}, true);
  return refusals.size() == 1 && refusals[0].text == core::choosing_client_id;
}

}  // namespace hayward::tools::replicas
