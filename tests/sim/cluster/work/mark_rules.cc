// See mark_rules.h.
#include "tests/sim/cluster/work/mark_rules.h"

#include <algorithm>
#include <array>
#include <utility>

#include "engine/core/marks.h"
#include "schemas/records/config_record.h"
#include "schemas/records/unregister_broker_record.h"

namespace hayward::sim {

bool MarkRules::has_mark(std::string_view mark, NodeId broker) const {
  const core::Configs& configs = fresh_.image().configs();
  return configs.value(core::ConfigResourceType::broker, "", core::mark_name(mark, broker)) != nullptr;
}

std::string MarkRules::cordon_of(NodeId broker) const {
  const core::Configs& configs = fresh_.image().configs();
  const std::string* value = configs.value(core::ConfigResourceType::broker, std::to_string(broker.value), cordon_key);
  return value == nullptr ? "" : *value;
}

bool MarkRules::can_lead(const core::Partition& partition, NodeId broker) const {
  const core::BrokerRegistration* known = fresh_.image().cluster().broker(broker);
  const DirectoryId* directory = partition.directory_of(broker);
  return known != nullptr && known->active() && directory != nullptr && known->has_online_dir(*directory);
}

NodeId MarkRules::successor_among(std::span<const NodeId> candidates, const core::Partition& partition) const {
  const auto found = std::ranges::find_if(
      candidates, [&](NodeId node) { return can_lead(partition, node) && !has_mark(core::demote_mark, node); });
  return found == candidates.end() ? no_node : *found;
}

void MarkRules::suspect(std::string violation, std::span<const NodeId> passed_over) {
  Suspicion& suspicion = suspicions_.emplace_back();
  suspicion.violation = std::move(violation);
  suspicion.since_wall_ms = wall_ms_;
  for (const NodeId node : passed_over) suspicion.passed_over.push_back(*fresh_.image().cluster().broker(node));
}

void MarkRules::commits(const EncodedBatch& batch) {
  // Slices that are under way end well within both limits.
  constexpr std::int64_t patience_ms = 3000;
  constexpr std::size_t patience_batches = 50;
  wall_ms_ = batch.append_wall_ms;
  cordoned_.clear();
  if (std::exchange(epoch_, batch.epoch) != batch.epoch) {
    suspicions_.clear();
    unmarked_.clear();  // with a tiny limit for batches, a failover can lose the rest of an unregistration
  }
  std::erase_if(suspicions_, [&](const Suspicion& suspicion) {
    return std::ranges::any_of(suspicion.passed_over, [&](const core::BrokerRegistration& then) {
      const core::BrokerRegistration* now = fresh_.image().cluster().broker(then.id);
      return now == nullptr || *now != then;
    });
  });
  for (Suspicion& suspicion : suspicions_) {
    if (++suspicion.later_batches > patience_batches && wall_ms_ > suspicion.since_wall_ms + patience_ms)
      judge_.report(suspicion.violation);
  }
}

void MarkRules::applying(const records::Frame& frame) {
  Arena arena;
  if (frame.type == records::RecordType::unregister_broker)
    return check_unregistration(records::decode_body<records::UnregisterBrokerRecord>(frame, arena)->broker_id);
  if (frame.type != records::RecordType::config) {
    if (unmarked_.empty()) return;
    return judge_.report("M5: broker " + std::to_string(unmarked_[0].value) +
                         " loses a mark or a cordon, although it is not unregistered");
  }
  const records::ConfigRecord record = *records::decode_body<records::ConfigRecord>(frame, arena);
  if (record.name == key_of_administrators) unmarked_.clear();
  if (record.value) return;
  for (const std::string_view mark : {core::drain_mark, core::demote_mark}) {
    const auto broker = core::marked_broker(mark, record.name);
    if (!broker) continue;
    unmarked_.push_back(*broker);
    if (mark == core::drain_mark && has_mark(mark, *broker) && cordon_of(*broker) == "*") cordoned_.push_back(*broker);
  }
  if (record.name != cordon_key) return;
  const NodeId broker{std::stoi(std::string(record.resource_name))};
  story_.count("cordon that an unregistration removes");
  unmarked_.push_back(broker);
  if (!has_mark(core::drain_mark, broker) || cordon_of(broker) != "*")
    judge_.report("M5: broker " + std::to_string(broker.value) + " loses a cordon that is not that of a drain");
}

void MarkRules::check_unregistration(NodeId broker) {
  const std::string name = "broker " + std::to_string(broker.value);
  const bool is_active = fresh_.image().cluster().is_active(broker);
  const bool has_replicas = !fresh_.image().topics().replica_of(broker).empty();
  if (std::erase(unmarked_, broker) > 0) {
    story_.count("M5");
    if (is_active && has_replicas)
      judge_.report("M5: " + name + " loses its marks while it is active and has replicas");
  }
  if (std::erase(cordoned_, broker) > 0) judge_.report("M5: the cordon of a drain outlives " + name);
  if (!has_mark(core::drain_mark, broker) && !has_mark(core::demote_mark, broker)) return;
  story_.count("mark that an unregistration keeps");
  // The unregistration itself can end a reassignment that removes the broker's last replica.
  if (!is_active || (!has_replicas && lost_replica_wall_ms_[broker] != wall_ms_))
    judge_.report("M5: a mark outlives " + name);
}

void MarkRules::changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
  if (before == nullptr) {
    check_placement(key, after);
    check_preferred_leader(key, after);
  } else {
    for (const NodeId node : before->replicas())
      if (!after.is_replica(node)) lost_replica_wall_ms_[node] = wall_ms_;
  }
  if (after.has_leader() && (before == nullptr || before->leader != after.leader)) check_election(key, before, after);
}

// The model brokers have no racks and no cordons, and the clients leave the placement to the controller.
void MarkRules::check_placement(const PartitionKey& key, const core::Partition& partition) {
  std::vector<NodeId> others;
  bool is_draining = false;
  for (const auto& [id, broker] : fresh_.image().cluster().brokers()) {
    if (has_mark(core::drain_mark, id)) is_draining = true;
    else if (broker.active()) others.push_back(id);
  }
  if (!is_draining) return;
  if (others.size() < partition.replicas().size()) return story_.count("draining broker that is needed");
  story_.count("M1");
  for (const NodeId node : partition.replicas()) {
    if (!has_mark(core::drain_mark, node)) continue;
    suspect("M1: " + name_of(fresh_, key) + " is created on the draining broker " + std::to_string(node.value) +
                ", although enough other brokers are active",
            others);
  }
}

void MarkRules::check_preferred_leader(const PartitionKey& key, const core::Partition& partition) {
  std::vector<NodeId> others;
  bool is_demoted = false;
  for (const auto& [id, broker] : fresh_.image().cluster().brokers()) {
    if (has_mark(core::demote_mark, id)) is_demoted = true;
    else if (broker.active() && !has_mark(core::drain_mark, id)) others.push_back(id);
  }
  if (!is_demoted || others.empty()) return;
  story_.count("M4");
  const NodeId preferred = partition.replicas()[0];
  if (!has_mark(core::demote_mark, preferred)) return;
  suspect("M4: the demoted broker " + std::to_string(preferred.value) + " is the preferred leader of the new " +
              name_of(fresh_, key) + ", although a broker without marks is active",
          others);
}

void MarkRules::check_election(const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
  const auto is_demoted = [&](NodeId node) { return has_mark(core::demote_mark, node); };
  if (std::ranges::any_of(after.replicas(), is_demoted)) story_.count("M2");
  if (!is_demoted(after.leader)) return;
  story_.count("demoted broker that must lead");
  NodeId better = successor_among(after.isr(), after);
  if (better == no_node && before != nullptr && before->in_elr(after.leader) && before->isr().empty())
    better = successor_among(before->elr(), after);
  // Otherwise the leadership could go back and forth between demoted brokers.
  if (better == no_node && before != nullptr && after.in_isr(before->leader) && can_lead(after, before->leader))
    better = before->leader;
  if (better == no_node) return;
  suspect("M2: the demoted broker " + std::to_string(after.leader.value) + " is elected for " + name_of(fresh_, key) +
              ", although broker " + std::to_string(better.value) + " can lead",
          std::array{better});
}

std::optional<std::string> MarkRules::why_not_healthy() const {
  const core::Topics& topics = fresh_.image().topics();
  for (const auto& [id, broker] : fresh_.image().cluster().brokers()) {
    if (!has_mark(core::demote_mark, id)) continue;
    if (!topics.in_isr_of(id).empty()) story_.count("M3");
    for (const core::Partition& partition : topics.led_by(id)) {
      const NodeId successor = successor_among(partition.isr(), partition);
      if (successor == no_node) continue;
      return "M3: the demoted broker " + std::to_string(id.value) + " does not hand " +
             name_of(fresh_, {topics.topic_of(partition).id, partition.index}) + " over to broker " +
             std::to_string(successor.value);
    }
  }
  return std::nullopt;
}

}  // namespace hayward::sim
