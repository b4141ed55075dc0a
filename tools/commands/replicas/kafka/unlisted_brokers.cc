// Finds out whether a broker that DescribeCluster leaves out is registered.
//
// A broker lists only the brokers that have the listener on which it is asked. So a missing one may be unregistered,
// or healthy, or fenced, and only the first may lose its replicas. Being in the ISR of a partition with a leader proves
// a registration. Being an observer of the quorum proves nothing, because an unregistered broker stays one for minutes.
//
// No request that only reads tells the other cases apart. But the controller refuses every assignment that names a
// broker twice, and its reason says whether that broker is registered. This changes nothing, but needs the right Alter.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "tools/commands/replicas/kafka/reader.h"
#include "tools/commands/replicas/kafka/requests.h"

namespace hayward::tools::replicas {
namespace {

// Java's controller logs each refusal, so quick readings share an answer.
constexpr std::chrono::seconds life_of_answers{10};

std::set<NodeId> those_in_sync(const Cluster& cluster, const std::set<NodeId>& brokers) {
  std::set<NodeId> found;
  for (const Topic& topic : cluster.topics) {
    if (found.size() == brokers.size()) break;
    for (const Partition& partition : topic.partitions) {
      if (partition.leader == no_node) continue;  // its last member can stay in the ISR, whatever happens to it
      for (const NodeId member : partition.isr) {
        if (brokers.contains(member)) found.insert(member);
      }
    }
  }
  return found;
}

std::string listener_warning(NodeId broker, const std::string& address, bool is_proved) {
  if (is_proved) {
    return fmt::format(
        "broker {} is registered, but lacks the listener of {}, so its rack and its disks are unknown. Give "
        "--bootstrap-server the address of a listener that every broker has",
        broker.value, address);
  }
  return fmt::format(
      "broker {} is either not registered, or lacks the listener of {}. The controller tells which only to a user "
      "with the right Alter on the cluster, and only if a topic exists",
      broker.value, address);
}

}  // namespace

bool UnlistedBrokers::identify(Cluster& cluster, const Nodes& observers, bool may_alter, Reading reading) {
  std::set<NodeId> unlisted;
  for (const Broker& broker : cluster.brokers) {
    if (broker.state == Broker::State::unregistered) unlisted.insert(broker.id);
  }
  const std::set<NodeId> in_sync = those_in_sync(cluster, unlisted);
  // A new broker has no replica yet. Other observers are controllers, or have left.
  for (const NodeId id : reading == Reading::full ? observers : Nodes{}) {
    if (id.value >= 0 && cluster.find(id) == nullptr) unlisted.insert(id);
  }

  if (const auto now = std::chrono::steady_clock::now(); reading == Reading::full || now >= answers_expire_) {
    answers_.clear();
    answers_expire_ = now + life_of_answers;
  }
  std::erase_if(answers_, [&](const auto& answer) { return !unlisted.contains(answer.first); });
  for (const NodeId id : in_sync) answers_[id] = Registration::exists;
  std::set<NodeId> open = unlisted;
  std::erase_if(open, [this](NodeId id) { return answers_.contains(id); });
  const auto topic = std::ranges::find_if(cluster.topics, [](const Topic& each) { return !each.partitions.empty(); });
  if (may_alter && !open.empty() && topic != cluster.topics.end()) ask_controller(*topic, open);

  std::set<NodeId> without_listener;
  for (const NodeId id : unlisted) {
    const Registration registration = answers_[id];
    auto broker = std::ranges::lower_bound(cluster.brokers, id, {}, &Broker::id);
    const bool is_only_observer = broker == cluster.brokers.end() || broker->id != id;
    if (registration == Registration::none || (is_only_observer && registration == Registration::unknown)) continue;
    if (is_only_observer) broker = cluster.brokers.insert(broker, Broker{id});
    broker->state = Broker::State::no_listener;
    broker->error = listener_warning(id, connections_.any().address(), registration == Registration::exists);
    without_listener.insert(id);
  }
  const std::set<NodeId> earlier = std::exchange(without_listener_, std::move(without_listener));
  return !std::ranges::includes(earlier, without_listener_);
}

void UnlistedBrokers::find_fenced(Cluster& cluster, const Nodes& fetching) const {
  const std::set<NodeId> in_sync = those_in_sync(cluster, without_listener_);
  for (Broker& broker : cluster.brokers) {
    if (broker.state != Broker::State::no_listener || in_sync.contains(broker.id)) continue;
    if (answers_.at(broker.id) != Registration::exists || contains(fetching, broker.id)) {
      broker.error += ". It may also be fenced, because Kafka 3.9 does not list such brokers";
      continue;
    }
    broker.state = Broker::State::fenced;
    broker.is_hidden = true;
    broker.error = fmt::format("the rack of broker {} is unknown, because Kafka 3.9 does not list fenced brokers",
                               broker.id.value);
  }
}

void UnlistedBrokers::ask_controller(const Topic& topic, const std::set<NodeId>& brokers) {
  Arena arena;
  messages::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = request_ms;
  auto& asked = request.topics.push_back(arena);
  asked.name = topic.name;
  for (const NodeId id : brokers) {
    auto& partition = asked.partitions.push_back(arena);
    partition.partition_index = topic.partitions.front().index;
    partition.replicas.push_back(arena, id);
    partition.replicas.push_back(arena, id);
  }
  const auto response = connections_.any().ask<messages::AlterPartitionReassignmentsResponse>(request, 0);
  if (response.error_code == ErrorCode::cluster_authorization_failed) return;
  check(response.error_code, response.error_message, "Alter on the cluster");
  for (const auto& of_topic : response.responses) {
    if (of_topic.partitions.size() != brokers.size()) continue;
    auto id = brokers.begin();
    for (const auto& refusal : of_topic.partitions) {
      const std::string_view reason = refusal.error_message.value_or("");
      if (reason.contains(fmt::format("broker {}, but no such broker is registered", id->value)))
        answers_[*id] = Registration::none;
      else if (reason.contains("more than once") || reason.contains("are cordoned"))
        answers_[*id] = Registration::exists;
      ++id;
    }
  }
}

}  // namespace hayward::tools::replicas
