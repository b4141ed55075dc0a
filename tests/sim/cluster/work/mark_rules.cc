// See mark_rules.h.
#include "tests/sim/cluster/work/mark_rules.h"

#include <algorithm>
#include <array>
#include <utility>

#include "engine/core/marks.h"

namespace hayward::sim {

bool MarkRules::has_mark(std::string_view mark, NodeId broker) const {
  const core::Configs& configs = fresh_.image().configs();
  return configs.value(core::ConfigResourceType::broker, "", core::mark_name(mark, broker)) != nullptr;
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
  if (std::exchange(epoch_, batch.epoch) != batch.epoch) suspicions_.clear();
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

void MarkRules::changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after) {
  if (before == nullptr) check_placement(key, after);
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
