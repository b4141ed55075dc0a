// See reader.h.
#include "tools/replicas/kafka/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <ranges>
#include <span>
#include <thread>

#include "engine/core/marks.h"
#include "engine/core/metadata_version.h"
#include "schemas/broker_messages/describe_log_dirs_request.h"
#include "schemas/broker_messages/describe_log_dirs_response.h"
#include "schemas/broker_messages/metadata_request.h"
#include "schemas/broker_messages/metadata_response.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_configs_request.h"
#include "schemas/messages/describe_configs_response.h"
#include "schemas/messages/describe_quorum_request.h"
#include "schemas/messages/describe_quorum_response.h"
#include "schemas/messages/list_partition_reassignments_request.h"
#include "schemas/messages/list_partition_reassignments_response.h"
#include "tools/server/config/text.h"

namespace hayward::tools::replicas {
namespace {

using broker_messages::MetadataRequest;
using broker_messages::MetadataResponse;
using messages::DescribeConfigsRequest;
using messages::DescribeConfigsResponse;

constexpr std::size_t brokers_at_once = 32, topics_in_one_request = 1000;
constexpr std::int16_t metadata_version = 12, first_log_dirs_with_cordon = 5;
constexpr int alter_operation = 7;
constexpr std::int8_t set_for_this_broker = 2;                // a ConfigSource
constexpr std::int64_t largest_size = std::int64_t{1} << 52;  // sums of sizes must not overflow

Nodes nodes_of(const Array<NodeId>& ids) { return {ids.begin(), ids.end()}; }
Nodes nodes_of(const Array<std::int32_t>& ids) {
  Nodes nodes;
  for (const std::int32_t id : ids) nodes.emplace_back(id);
  return nodes;
}

DescribeConfigsResponse describe_configs(Connection& broker, std::int8_t type, std::span<const std::string_view> names,
                                         std::span<const std::string_view> keys) {
  Arena arena;
  DescribeConfigsRequest request;
  for (const std::string_view name : names) {
    auto& resource = request.resources.push_back(arena);
    resource.resource_type = type;
    resource.resource_name = name;
    resource.configuration_keys = keys.empty() ? Array<std::string_view>::null() : Array(keys);
  }
  const auto response = broker.ask<DescribeConfigsResponse>(request, 4);
  if (response.results.size() != names.size()) throw Unavailable(broker.address() + " leaves out configs");
  return response;
}

// What one broker says about itself. Its thread collects this, so that it need not share the topics.
struct BrokerReport {
  struct Log {
    std::string topic;
    PartitionIndex index;
    Copy copy;
  };
  std::vector<Log> logs;
  std::exception_ptr stop;
};

void read_directories(Connection& connection, Broker& broker, BrokerReport& report) {
  broker_messages::DescribeLogDirsRequest request;
  request.topics = decltype(request.topics)::null();
  const bool knows_cordon = connection.knows(request.api_key, first_log_dirs_with_cordon);
  const auto& features = connection.peer().features();
  const auto level = features.find(std::string(core::metadata_version_feature));
  broker.can_cordon =
      knows_cordon && level != features.end() && core::MetadataVersion{level->second}.cordoned_log_dirs();
  const auto response =
      connection.ask<broker_messages::DescribeLogDirsResponse>(request, knows_cordon ? first_log_dirs_with_cordon : 4);
  check(response.error_code, std::nullopt, "Describe on the cluster");
  for (const auto& result : response.results) {
    Directory directory{std::string(result.log_dir), std::min(result.total_bytes, largest_size),
                        std::min(result.usable_bytes, largest_size)};
    directory.online = result.error_code == ErrorCode::none;
    directory.cordoned = result.is_cordoned;
    for (const auto& topic : result.topics) {
      for (const auto& log : topic.partitions) {
        const std::int64_t bytes = std::clamp<std::int64_t>(log.partition_size, 0, largest_size);
        directory.log_bytes += bytes;
        ++directory.logs;
        if (log.is_future_key) continue;  // a second copy, on its way to another directory of this broker
        report.logs.push_back(
            {std::string(topic.name), log.partition_index, {broker.id, broker.directories.size(), bytes}});
      }
    }
    broker.directories.push_back(std::move(directory));
  }
}

void read_own_configs(Connection& connection, Broker& broker) {
  const std::string id = std::to_string(broker.id.value);
  const std::string_view names[] = {id}, keys[] = {follower_rate, leader_rate, cordon};
  const auto result = describe_configs(connection, broker_resource, names, keys).results[0];
  check(result.error_code, result.error_message, "DescribeConfigs on the cluster");
  broker.configs.clear();
  for (const auto& config : result.configs) {
    if (config.config_source == set_for_this_broker) broker.configs.emplace(config.name, config.value.value_or(""));
  }
}

void ask_broker(Connection& connection, Broker& broker, Reading reading, BrokerReport& report) {
  try {
    read_directories(connection, broker, report);
    if (reading == Reading::full) read_own_configs(connection, broker);
  } catch (const Unavailable& error) {
    broker.state = Broker::State::silent;
    broker.error = error.what();
    broker.directories.clear();
    report.logs.clear();
  } catch (const Stop&) {
    report.stop = std::current_exception();
  }
}

Partition* find_partition(Cluster& cluster, std::string_view topic_name, PartitionIndex index) {
  const Topic* topic = cluster.find(topic_name);
  return topic == nullptr ? nullptr : const_cast<Partition*>(topic->find(index));
}

// Replicas and marks outlive the registration of their broker.
void add_unregistered_brokers_and_marks(Cluster& cluster) {
  std::map<NodeId, Broker> all;
  for (Broker& broker : cluster.brokers) all.emplace(broker.id, std::move(broker));
  const auto broker = [&](NodeId id) -> Broker& { return all.try_emplace(id, id).first->second; };
  for (const Topic& topic : cluster.topics) {
    for (const Partition& partition : topic.partitions) {
      for (const Nodes* nodes : {&partition.replicas, &partition.adding}) std::ranges::for_each(*nodes, broker);
    }
  }
  for (const auto& [key, value] : cluster.configs) {
    if (const auto id = core::marked_broker(core::drain_mark, key)) broker(*id).draining = true;
    if (const auto id = core::marked_broker(core::demote_mark, key)) broker(*id).demoted = true;
  }
  cluster.brokers.clear();
  for (auto& [id, each] : all) cluster.brokers.push_back(std::move(each));
}

}  // namespace

Cluster ClusterReader::read(Reading reading) {
  if (reading == Reading::full) topic_configs_.clear();
  Cluster cluster;
  read_brokers(cluster);  // first, because it finds out whether this is still the same cluster
  // The description of the partitions lies between two lists of moves, so a move cannot hide by beginning or ending.
  Moves moves;
  read_moves(moves);
  wait_until_current();
  read_topics(cluster);
  read_moves(moves);
  for (auto& [key, move] : moves) {
    Partition* partition = find_partition(cluster, key.first, key.second);
    if (partition == nullptr) continue;
    partition->replicas = std::move(move.replicas);
    partition->adding = std::move(move.adding);
    partition->removing = std::move(move.removing);
  }
  read_topic_configs(cluster);
  read_cluster_configs(cluster);
  add_unregistered_brokers_and_marks(cluster);
  ask_each_broker(cluster, reading);
  return cluster;
}

void ClusterReader::read_brokers(Cluster& cluster) {
  messages::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  request.include_fenced_brokers = true;
  Connection& connection = connections_.any();
  const auto response = connection.ask<messages::DescribeClusterResponse>(request, 2);
  check(response.error_code, response.error_message, "Describe on the cluster");
  if (cluster_id_.empty()) cluster_id_ = response.cluster_id;
  if (cluster_id_ != response.cluster_id) {
    throw Unavailable(
        fmt::format("{}: expected the cluster {}, found {}", connection.address(), cluster_id_, response.cluster_id));
  }
  cluster.id = cluster_id_;
  may_alter_ = (response.cluster_authorized_operations & (1 << alter_operation)) != 0;
  for (const auto& broker : response.brokers) {
    const auto state = broker.is_fenced ? Broker::State::fenced : Broker::State::up;
    cluster.brokers.push_back({broker.broker_id, state, std::string(broker.rack.value_or(""))});
    const std::string host = broker.host.contains(':') ? fmt::format("[{}]", broker.host) : std::string(broker.host);
    if (!broker.is_fenced) connections_.learn(broker.broker_id, fmt::format("{}:{}", host, broker.port));
  }
}

void ClusterReader::read_moves(Moves& moves) {
  messages::ListPartitionReassignmentsRequest request;
  request.timeout_ms = request_ms;
  const auto response = connections_.any().ask<messages::ListPartitionReassignmentsResponse>(request, 0);
  check(response.error_code, response.error_message, "Describe on the cluster");
  for (const auto& topic : response.topics) {
    for (const auto& move : topic.partitions) {
      moves[{std::string(topic.name), move.partition_index}] = {.index = move.partition_index,
                                                                .replicas = nodes_of(move.replicas),
                                                                .adding = nodes_of(move.adding_replicas),
                                                                .removing = nodes_of(move.removing_replicas)};
    }
  }
}

void ClusterReader::wait_until_current() {
  Arena arena;
  messages::DescribeQuorumRequest request;
  auto& topic = request.topics.push_back(arena);
  topic.topic_name = "__cluster_metadata";
  topic.partitions.push_back(arena);
  Connection& connection = connections_.any();
  const auto response = connection.ask<messages::DescribeQuorumResponse>(request, 2);
  check(response.error_code, response.error_message, "Describe on the cluster");
  if (response.topics.empty() || response.topics[0].partitions.empty())
    throw Unavailable("the quorum is not described");
  const auto log = response.topics[0].partitions[0];
  check(log.error_code, log.error_message, "Describe on the cluster");
  if (log.high_watermark.value < 0) throw Unavailable("the leader of the controllers is not ready yet");
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(request_ms);
  while (connection.applied_end() < log.high_watermark) {
    if (std::chrono::steady_clock::now() > deadline)
      throw Unavailable(connection.address() + " is behind the metadata log of the controllers");
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

void ClusterReader::read_topics(Cluster& cluster) {
  MetadataRequest request;
  request.topics = decltype(request.topics)::null();
  request.allow_auto_topic_creation = false;
  for (const auto& found : connections_.any().ask<MetadataResponse>(request, metadata_version).topics) {
    if (found.error_code != ErrorCode::none || !found.name) continue;
    Topic& topic = cluster.topics.emplace_back(Topic{std::string(*found.name), found.topic_id});
    for (const auto& partition : found.partitions) {
      topic.partitions.push_back({partition.partition_index, partition.leader_id, nodes_of(partition.replica_nodes),
                                  nodes_of(partition.isr_nodes)});
    }
    std::ranges::sort(topic.partitions, {}, &Partition::index);
  }
  std::ranges::sort(cluster.topics, {}, &Topic::name);
}

void ClusterReader::read_cluster_configs(Cluster& cluster) {
  const std::string_view all_brokers[] = {""};
  const auto result = describe_configs(connections_.any(), broker_resource, all_brokers, {}).results[0];
  check(result.error_code, result.error_message, "DescribeConfigs on the cluster");
  for (const auto& config : result.configs) cluster.configs.emplace(config.name, config.value.value_or(""));
}

void ClusterReader::read_topic_configs(Cluster& cluster) {
  std::vector<std::string_view> names;
  for (const Topic& topic : cluster.topics) {
    const auto known = topic_configs_.find(topic.name);
    if (known == topic_configs_.end() || !known->second.throttled_followers.empty() ||
        std::ranges::any_of(topic.partitions, &Partition::is_moving))
      names.emplace_back(topic.name);
  }
  const std::string_view keys[] = {follower_list, leader_list, "min.insync.replicas"};
  for (std::size_t at = 0; at < names.size(); at += topics_in_one_request) {
    const auto part = std::span(names).subspan(at, std::min(topics_in_one_request, names.size() - at));
    for (const auto& result : describe_configs(connections_.any(), topic_resource, part, keys).results) {
      const std::string topic(result.resource_name);
      if (result.error_code != ErrorCode::unknown_topic_or_partition)  // it was deleted a moment ago
        check(result.error_code, result.error_message, "DescribeConfigs on the topic " + topic);
      TopicConfigs& configs = topic_configs_[topic] = {};
      for (const auto& config : result.configs) {
        const std::string_view value = config.value.value_or("");
        if (config.name == follower_list) configs.throttled_followers = config::split_list(value);
        else if (config.name == leader_list) configs.throttled_leaders = config::split_list(value);
        else configs.min_insync_replicas = parse_number<int>(value).value_or(1);
      }
    }
  }
  for (Topic& topic : cluster.topics) topic.configs = topic_configs_[topic.name];
}

void ClusterReader::ask_each_broker(Cluster& cluster, Reading reading) {
  std::vector<Broker*> asked;
  for (Broker& broker : cluster.brokers) {
    broker.configs = broker_configs_[broker.id];
    if (broker.is_up()) asked.push_back(&broker);
  }
  std::vector<BrokerReport> reports(asked.size());
  std::atomic<std::size_t> next = 0;
  {
    std::vector<std::jthread> threads(std::min(asked.size(), brokers_at_once));
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (std::size_t i = next++; i < asked.size(); i = next++)
          ask_broker(connections_.to(asked[i]->id), *asked[i], reading, reports[i]);
      });
    }
  }
  std::set<std::string> unknown;
  for (const BrokerReport& report : reports) {
    if (report.stop) std::rethrow_exception(report.stop);
    for (const BrokerReport::Log& log : report.logs) {
      Partition* partition = find_partition(cluster, log.topic, log.index);
      if (partition == nullptr) unknown.insert(log.topic);
      else if (contains(partition->replicas, log.copy.broker)) partition->copies.push_back(log.copy);
    }
  }
  for (const Broker* broker : asked) broker_configs_[broker->id] = broker->configs;
  if (!unknown.empty() && reading == Reading::full) check_for_hidden_topics(unknown);
}

// Metadata silently leaves out the topics that the user may not see. A drain would then end with replicas left behind.
void ClusterReader::check_for_hidden_topics(const std::set<std::string>& unknown) {
  Arena arena;
  MetadataRequest request;
  request.allow_auto_topic_creation = false;
  for (const std::string& name : unknown) request.topics.push_back(arena).name = name;
  for (const auto& topic : connections_.any().ask<MetadataResponse>(request, metadata_version).topics) {
    if (topic.error_code == ErrorCode::topic_authorization_failed)
      lack_right(fmt::format("Describe on the topic {}", topic.name.value_or("")));
  }
}

}  // namespace hayward::tools::replicas
