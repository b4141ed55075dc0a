// See reader.h.
#include "tools/commands/replicas/kafka/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <span>

#include "engine/base/address_of.h"
#include "engine/core/broker_alias.h"
#include "engine/core/marks.h"
#include "schemas/messages/describe_cluster_request.h"
#include "schemas/messages/describe_cluster_response.h"
#include "schemas/messages/describe_quorum_response.h"
#include "tools/lib/base/wait.h"
#include "tools/server/config/text.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools::replicas {
namespace {

// A value has less than 32 KiB, so the two lists of this many topics fit into one response.
constexpr std::size_t topics_in_one_request = 1000;
constexpr std::int64_t longest_pause_of_fetches_ms = 3000;  // a running broker fetches the metadata twice a second
constexpr int alter_operation = 7;
constexpr std::string_view unclean_key = "unclean.leader.election.enable";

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
  topics_.read_moves(moves);
  const Observers observers = wait_until_current();
  Nodes listed;
  for (const Broker& broker : cluster.brokers) listed.push_back(broker.id);
  cluster.topics = topics_.read_topics(listed);
  topics_.read_moves(moves);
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
  if (unlisted_.identify(cluster, observers.all, may_alter_, reading)) find_late_brokers(cluster);
  if (cluster.has_kafka_3) unlisted_.find_fenced(cluster, observers.fetching);
  const std::set<std::string> unknown = disks_.read(cluster, reading);
  if (reading == Reading::full) topics_.check_for_hidden_topics(unknown);
  return cluster;
}

void ClusterReader::read_brokers(Cluster& cluster) {
  messages::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  Connection& connection = connections_.any();
  request.include_fenced_brokers = connection.knows(request.api_key, 2);
  cluster.has_kafka_3 = !request.include_fenced_brokers;
  const auto response = connection.ask<messages::DescribeClusterResponse>(request, cluster.has_kafka_3 ? 1 : 2);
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
    if (!broker.is_fenced) connections_.learn(broker.broker_id, address_of(broker));
  }
}

// A broker that has registered since the list was read looks like one without the listener.
void ClusterReader::find_late_brokers(Cluster& cluster) {
  wait_until_current();
  Cluster later;
  read_brokers(later);
  for (Broker& broker : cluster.brokers) {
    const auto listed = std::ranges::find(later.brokers, broker.id, &Broker::id);
    if (broker.state != Broker::State::no_listener || listed == later.brokers.end()) continue;
    broker.state = listed->state;
    broker.rack = listed->rack;
    broker.error.clear();
  }
}

ClusterReader::Observers ClusterReader::wait_until_current() {
  Arena arena;
  const auto request = describe_quorum_request(arena);
  Connection& connection = connections_.any();
  const auto response = connection.ask<messages::DescribeQuorumResponse>(request, 2);
  check(response.error_code, response.error_message, "Describe on the cluster");
  if (response.topics.empty() || response.topics[0].partitions.empty())
    throw Unavailable("the quorum is not described");
  const auto log = response.topics[0].partitions[0];
  check(log.error_code, log.error_message, "Describe on the cluster");
  if (log.high_watermark.value < 0) throw Unavailable("the leader of the controllers is not ready yet");
  Observers observers;
  for (const auto& observer : log.observers) {
    observers.all.push_back(observer.replica_id);
    if (const NodeId owner = core::node_with_alias(observer.replica_id); owner != no_node)
      observers.all.push_back(owner);
  }
  const QuorumView view = make_view(response, 0);
  controllers_.clear();
  for (const ReplicaView& voter : view.voters) {
    if (!voter.address.empty()) controllers_ += (controllers_.empty() ? "" : ",") + voter.address;
  }
  for (const auto* group : {&view.voters, &view.observers}) {  // a combined node fetches as a voter
    for (const ReplicaView& node : *group) {
      const bool is_recent = node.fetched_ago_ms && *node.fetched_ago_ms < longest_pause_of_fetches_ms;
      if (is_recent || node.id == view.leader) observers.fetching.push_back(node.id);
    }
  }
  Wait wait(std::chrono::milliseconds{request_ms}, std::chrono::milliseconds(10));
  while (connection.applied_end() < log.high_watermark) {
    if (!wait.again()) throw Unavailable(connection.address() + " is behind the metadata log of the controllers");
  }
  return observers;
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
  const std::string_view keys[] = {follower_list, leader_list, unclean_key, "min.insync.replicas"};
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
        else if (config.name == unclean_key) configs.elects_uncleanly = value == "true";
        else configs.min_insync_replicas = parse_number<int>(value).value_or(1);
      }
    }
  }
  for (Topic& topic : cluster.topics) topic.configs = topic_configs_[topic.name];
}

}  // namespace hayward::tools::replicas
