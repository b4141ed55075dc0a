// check(): the invariants that hold for every single image. See invariants.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/invariants.h"

#include <algorithm>

#include "engine/base/counted.h"
#include "engine/base/text.h"

namespace hayward::core {
namespace {

using Broken = std::optional<std::string>;

std::string text(std::span<const NodeId> nodes) {
  return "[" + joined(nodes, ", ", [](NodeId node) { return std::to_string(node.value); }) + "]";
}

std::string place(const Topic& topic, const Partition& partition) {
  return "topic " + topic.name + " partition " + std::to_string(partition.index.value) + ": ";
}

bool within(std::span<const NodeId> nodes, std::span<const NodeId> all) {
  return std::ranges::all_of(nodes, [all](NodeId node) { return Partition::contains(all, node); });
}

Broken check_leader(const Image& image, const Topic& topic, const Partition& p) {
  if (!p.has_leader()) return std::nullopt;
  const auto leader = [&p] { return "leader " + std::to_string(p.leader.value); };
  if (!p.in_isr(p.leader) && p.leader_recovery_state != LeaderRecoveryState::recovering) {
    return "C1: " + place(topic, p) + leader() + " is not in the ISR " + text(p.isr());
  }
  const BrokerRegistration* broker = image.cluster().broker(p.leader);
  if (!broker) return "C4: " + place(topic, p) + leader() + " is not registered";
  if (broker->fenced) return "C4: " + place(topic, p) + leader() + " is fenced";
  return std::nullopt;
}

Broken check_elr_members(const Topic& topic, const Partition& p) {
  if (!within(p.elr(), p.replicas()))
    return "C2: " + place(topic, p) + "ELR " + text(p.elr()) + " is not within the replicas";
  for (NodeId node : p.elr()) {
    if (p.in_isr(node)) return "C2: " + place(topic, p) + std::to_string(node.value) + " is in both ISR and ELR";
  }
  return std::nullopt;
}

Broken check_elr_is_needed(const Image& image, const Topic& topic, const Partition& p) {
  if (p.elr().empty() || !image.features().elr_enabled()) return std::nullopt;
  const std::optional<std::int32_t> least = image.topics().min_isr().stored(topic, no_node);
  if (least && p.isr().size() >= std::min(static_cast<std::size_t>(*least), p.replicas().size())) {
    return "C2: " + place(topic, p) + "ELR " + text(p.elr()) + " although the ISR " + text(p.isr()) + " has at least " +
           counted(*least, "member");
  }
  return std::nullopt;
}

// A fenced or unregistered broker may be in an ISR only if it is the only member and the partition has no leader.
Broken check_isr(const Image& image, const Topic& topic, const Partition& p) {
  if (!within(p.isr(), p.replicas()))
    return "C2: " + place(topic, p) + "ISR " + text(p.isr()) + " is not within the replicas";
  // An ISR that became empty while ELR was enabled stays empty until a leader is elected, even if ELR is disabled now.
  const bool had_elr = !p.elr().empty() || !p.last_known_elr().empty();
  if (p.isr().empty() && !image.features().elr_enabled() && !had_elr)
    return "C3: " + place(topic, p) + "the ISR is empty although ELR is disabled";
  for (NodeId node : p.isr()) {
    const BrokerRegistration* broker = image.cluster().broker(node);
    if (broker && !broker->fenced) continue;
    if (p.isr().size() == 1 && !p.has_leader()) continue;
    return "C3: " + place(topic, p) + (broker ? "fenced" : "unregistered") + " broker " + std::to_string(node.value) +
           " is in the ISR " + text(p.isr());
  }
  return std::nullopt;
}

Broken check_members(const Image& image, const Topic& topic, const Partition& p) {
  if (Broken broken = check_leader(image, topic, p)) return broken;
  if (Broken broken = check_isr(image, topic, p)) return broken;
  return check_elr_members(topic, p);
}

bool has_directories(const Partition& p) {
  return std::ranges::any_of(p.directories(), [](DirectoryId d) { return d != directory_migrating; });
}

// The image must not contain anything that requires a higher metadata.version than the finalized one.
Broken check_level(const Image& image) {
  const MetadataVersion version = image.features().metadata_version().value_or(minimum_metadata_version);
  const std::string suffix = " at metadata.version " + std::string(version.name());
  if (!version.scram() && !image.scram().all().empty()) return "C17: SCRAM credentials" + suffix;
  if (!version.delegation_tokens() && !image.delegation_tokens().all().empty())
    return "C17: delegation tokens" + suffix;
  if (!version.controller_registration() && !image.cluster().controllers().empty()) return "C17: controllers" + suffix;
  for (const auto& [id, broker] : image.cluster().brokers()) {
    const std::string name = "C17: broker " + std::to_string(id.value);
    if (!version.directory_assignment() && !broker.log_dirs.empty()) return name + " has log directories" + suffix;
    if (!version.cordoned_log_dirs() && broker.cordoned_log_dirs) return name + " has cordoned directories" + suffix;
  }
  return std::nullopt;
}

Broken check_level(const Image& image, const Topic& topic, const Partition& p) {
  const MetadataVersion version = image.features().metadata_version().value_or(minimum_metadata_version);
  const std::string suffix = " at metadata.version " + std::string(version.name());
  if (!version.directory_assignment() && has_directories(p)) return "C17: " + place(topic, p) + "directories" + suffix;
  if (!version.elr() && !(p.elr().empty() && p.last_known_elr().empty()))
    return "C17: " + place(topic, p) + "ELR" + suffix;
  return std::nullopt;
}

Broken check_partition(const Image& image, const Topic& topic, const Partition& p) {
  if (Broken broken = check_members(image, topic, p)) return broken;
  if (Broken broken = check_elr_is_needed(image, topic, p)) return broken;
  return check_level(image, topic, p);
}

Broken check_brokers(const Cluster& cluster) {
  std::map<DirectoryId, NodeId> owners;
  for (const auto& [id, broker] : cluster.brokers()) {
    const std::string name = "broker " + std::to_string(id.value);
    if (broker.epoch.value > broker.register_offset.value) {
      return "C8: " + name + " has epoch " + std::to_string(broker.epoch.value) + " above its record's offset " +
             std::to_string(broker.register_offset.value);
    }
    for (DirectoryId directory : broker.log_dirs) {
      const auto [at, added] = owners.emplace(directory, id);
      if (!added || cluster.owner_of_dir(directory) != &broker)
        return "index: directory " + directory.to_string() + " of " + name;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> check_change(const Image& image, const Topic& topic, const Partition* before,
                                        const Partition& next) {
  Broken broken = check_members(image, topic, next);
  if (!broken || before == nullptr || !check_members(image, topic, *before)) return broken;
  return next.leader == before->leader ? std::nullopt : check_leader(image, topic, next);
}

std::optional<std::string> check_indexes(const Topics& topics) {
  PartitionIndexes expected;
  std::size_t partitions = 0;
  for (const auto& [ordinal, topic] : topics.all()) {
    if (topics.find(topic.id) != &topic || topics.find(topic.name) != &topic) return "index: topic " + topic.name;
    for (const std::uint32_t slot : topic.slots) {
      const Partition& p = topics.at_slot(slot);
      if (p.topic != ordinal || topics.partition(topic, p.index) != &p)
        return "index: " + place(topic, p) + "wrong slot";
      expected.update(slot, nullptr, &p);
      ++partitions;
    }
  }
  if (partitions != topics.partition_count()) return "index: wrong number of partitions";
  const PartitionIndexes& found = topics.indexes();
  const auto same = [](const SlotSet& a, const SlotSet& b) {
    return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin());
  };
  if (!same(expected.leaderless(), found.leaderless())) return "index: leaderless partitions";
  if (!same(expected.imbalanced(), found.imbalanced())) return "index: imbalanced partitions";
  if (!same(expected.reassigning(), found.reassigning())) return "index: reassigning partitions";
  if (expected.brokers().size() != found.brokers().size()) return "index: wrong set of brokers";
  for (const auto& [id, want] : expected.brokers()) {
    const PartitionIndexes::Broker& have = found.broker(id);
    if (!same(want.leads, have.leads) || !same(want.in_isr, have.in_isr) || !same(want.replica, have.replica) ||
        !same(want.in_elr, have.in_elr) || !same(want.leaderless, have.leaderless) ||
        !same(want.copying, have.copying)) {
      return "index: partitions of broker " + std::to_string(id.value);
    }
  }
  return std::nullopt;
}

// This reads the configs and visits each partition, so that it shares only the parsing with MinIsrIndex.
std::optional<std::string> check_min_isr(const Image& image) {
  const Topics& topics = image.topics();
  const auto config = [&](ConfigResourceType type, const std::string& name) {
    return image.configs().value(type, name, min_isr_key);
  };
  const std::string* of_cluster = config(ConfigResourceType::broker, "");
  MinIsrCounts counts;
  std::map<IsrLevel, std::set<TopicOrdinal>> named;
  for (const auto& [ordinal, topic] : topics.all()) {
    const std::string* own = config(ConfigResourceType::topic, topic.name);
    if (topic.min_isr != parse_min_isr(own)) return "index: minimum ISR of topic " + topic.name;
    for (const std::uint32_t slot : topic.slots) {
      const Partition& p = topics.at_slot(slot);
      if (!p.has_leader() || p.isr().size() >= p.replicas().size()) continue;
      const std::string* value =
          own != nullptr ? own : config(ConfigResourceType::broker, std::to_string(p.leader.value));
      if (value == nullptr) value = of_cluster;
      const auto needed = std::min<std::size_t>(value != nullptr ? static_cast<std::size_t>(parse_min_isr(value)) : 1,
                                                p.replicas().size());
      const bool is_below = p.isr().size() < needed, is_at = p.isr().size() == needed && p.lacks_old_replica();
      const IsrLevel level = is_below ? IsrLevel::below_minimum : is_at ? IsrLevel::at_minimum : IsrLevel::enough;
      const MinIsr found = topics.min_isr().of(topic, p);
      if (found.needed != needed || found.level != level || found.is_assumed != (value == nullptr))
        return "index: " + place(topic, p) + "wrong minimum ISR";
      counts.below += is_below ? 1 : 0;
      counts.at += is_at ? 1 : 0;
      counts.assumed += value == nullptr && p.lacks_old_replica() ? 1 : 0;
      named[level].insert(ordinal);
    }
  }
  if (counts != topics.min_isr().counts()) return "index: counts of partitions at or below their minimum ISR";
  for (const IsrLevel level : {IsrLevel::at_minimum, IsrLevel::below_minimum}) {
    if (named[level] != topics.min_isr().some_topics(level, SIZE_MAX))
      return "index: topics at or below their minimum ISR";
  }
  return std::nullopt;
}

std::optional<std::string> check(const Image& image) {
  if (Broken broken = check_brokers(image.cluster())) return broken;
  if (Broken broken = check_level(image)) return broken;
  for (const auto& [ordinal, topic] : image.topics().all()) {
    for (const std::uint32_t slot : topic.slots) {
      if (Broken broken = check_partition(image, topic, image.topics().at_slot(slot))) return broken;
    }
  }
  if (Broken broken = check_indexes(image.topics())) return broken;
  return check_min_isr(image);
}

}  // namespace hayward::core
