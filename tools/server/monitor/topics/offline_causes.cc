// See offline_causes.h.
#include "tools/server/monitor/topics/offline_causes.h"

#include <algorithm>
#include <functional>

#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/assert.h"
#include "tools/server/monitor/topics/partition_counts.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools {
namespace {

// The obstacle of a broker that could bring the partition back. Without such a broker, no replica is in sync.
Obstacle main_obstacle(const Diagnosis& diagnosis) {
  for (const auto& [broker, obstacle] : diagnosis.obstacles) {
    if (core::Partition::contains(diagnosis.remedy.start, broker)) return obstacle;
  }
  return Obstacle::not_in_sync;
}

}  // namespace

std::string OfflineCause::text() const {
  const std::string subject = readable_count(partitions, "partition") + " of " +
                              readable_count(topics.size(), "topic") + (partitions == 1 ? " is" : " are") +
                              " offline because ";
  if (obstacle == Obstacle::not_in_sync) return subject + "no replica that is in sync can lead.";
  return subject + broker_names(std::vector(brokers.begin(), brokers.end())) + " " +
         std::string(predicate_of(obstacle, brokers.size() > 1)) + ".";
}

std::vector<std::string> OfflineCause::advice() const {
  const auto for_some = [this](std::size_t count) {
    return count == partitions ? std::string() : "For " + readable_count(count, "partition") + ": ";
  };
  std::multimap<std::size_t, const Remedy*, std::greater<>> by_size;
  for (const auto& [remedy, count] : remedies) by_size.emplace(count, &remedy);
  std::vector<std::string> lines;
  std::size_t left = partitions;
  for (const auto& [count, remedy] : by_size) {
    if (lines.size() == most_told_remedies) break;
    lines.push_back(for_some(count) + advice_of(*remedy));
    left -= count;
  }
  if (left > 0) lines.push_back(for_some(left) + "Other brokers are needed. `hayward explain TOPIC` names them.");
  lines.push_back((unclean_choices.empty() ? "" : for_some(with_unclean_choice)) +
                  unclean_advice(std::vector(unclean_choices.begin(), unclean_choices.end())));
  return lines;
}

void OfflineCauses::add(const core::Topic& topic, Diagnosis diagnosis) {
  HAYWARD_ASSERT(diagnosis.offline, "only an offline partition has a cause");
  const Obstacle obstacle = main_obstacle(diagnosis);
  OfflineCause& cause = causes_[obstacle];
  cause.obstacle = obstacle;
  ++cause.partitions;
  for (const Diagnosis::Replica& replica : diagnosis.obstacles) {
    if (replica.obstacle == obstacle) cause.brokers.insert(replica.broker);
  }
  if (cause.topics.insert(topic.ordinal) && cause.first_topics.size() < OfflineCause::most_named_topics)
    cause.first_topics.push_back(topic.name);
  if (cause.remedies.size() < OfflineCause::most_counted_remedies || cause.remedies.contains(diagnosis.remedy))
    ++cause.remedies[std::move(diagnosis.remedy)];
  if (diagnosis.unclean_choice == no_node) return;
  ++cause.with_unclean_choice;
  cause.unclean_choices.insert(diagnosis.unclean_choice);
}

bool OfflineSurvey::walk(const core::Image& image, core::WalkBudget& budget) {
  const core::Topics& topics = image.topics();
  while (const auto slot = topics.leaderless().next_slot(next_slot_)) {
    if (budget.spent()) return false;
    const core::Partition& partition = topics.at_slot(*slot);
    causes_.add(topics.topic_of(partition), diagnose(image, partition));
    budget.charge(cost_of(partition));
    next_slot_ = *slot + 1;
  }
  return true;
}

}  // namespace hayward::tools
