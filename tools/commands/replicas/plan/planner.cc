// See planner.h. The goals `drain`, `racks` and `factor` say for each partition whether it must move, and share the
// choice of its replicas.
#include "tools/commands/replicas/plan/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "engine/core/marks.h"
#include "tools/commands/replicas/plan/chooser.h"
#include "tools/commands/replicas/plan/fill.h"
#include "tools/commands/replicas/plan/layout.h"

namespace hayward::tools::replicas {
namespace {

using Kind = Goal::Kind;

bool has_any(const Nodes& nodes, const Nodes& wanted) {
  return std::ranges::any_of(nodes, [&](NodeId node) { return contains(wanted, node); });
}

bool concerns(const Goal& goal, const PartitionRef& moving) {
  if (goal.kind == Kind::factor) return moving.topic->name == goal.topic;
  return goal.kind == Kind::racks || has_any(moving.partition->replicas, goal.brokers);
}

// Large partitions are the hardest to fit, so they choose first.
void plan_each_partition(Layout& layout, const Goal& goal, Plan& plan) {
  Chooser chooser(layout, goal);
  std::vector<std::pair<std::int64_t, TopicDraft*>> order;
  for (TopicDraft& topic : layout.topics()) {
    const auto must_move = [&](const Draft& draft) { return chooser.must_move(draft); };
    if (std::ranges::none_of(topic.partitions, must_move)) continue;
    std::ranges::sort(topic.partitions, {},
                      [](const Draft& draft) { return std::pair(-draft.bytes, draft.partition); });
    order.emplace_back(-std::ranges::find_if(topic.partitions, must_move)->bytes, &topic);
  }
  std::ranges::sort(order);
  for (const auto& entry : order) {
    TopicDraft& topic = *entry.second;
    layout.visit(topic, [&](Draft& draft) {
      if (!chooser.must_move(draft)) return;
      if (const auto obstacle = chooser.move(draft))
        plan.obstacles.push_back({{topic.topic, draft.partition}, *obstacle});
    });
  }
}

std::string check_brokers(const Cluster& cluster, const Goal& goal) {
  for (const NodeId id : goal.brokers) {
    const Broker* broker = cluster.find(id);
    // An interrupted drain can have taken the last replica from an unregistered broker, and must still clean up.
    if (broker == nullptr && goal.kind == Kind::drain && cluster.configs.contains(core::moving_mark)) continue;
    if (broker == nullptr) return fmt::format("broker {} is not registered, and holds no replica", id.value);
    if (goal.kind == Kind::fill && (broker->draining || broker->demoted || broker->is_cordoned())) {
      return fmt::format("broker {0} is {1}; `hayward replicas restore {0}` ends that", id.value,
                         broker->draining  ? "marked for draining"
                         : broker->demoted ? "demoted"
                                           : "cordoned");
    }
  }
  return {};
}

std::string check_racks(const Cluster& cluster) {
  const std::set<NodeId> holders = brokers_with_replicas(cluster);
  for (const Broker& broker : cluster.brokers) {
    if (!broker.rack.empty() || broker.state == Broker::State::unregistered || broker.draining ||
        is_left_over(broker, holders))
      continue;
    if (broker.is_hidden) return broker.error;
    if (broker.state == Broker::State::no_listener)
      return fmt::format("the rack of broker {} is unknown, because it lacks the listener of --bootstrap-server",
                         broker.id.value);
    return fmt::format("broker {} has no rack; set broker.rack on every broker", broker.id.value);
  }
  return {};
}

std::string check_factor(const Cluster& cluster, const Goal& goal) {
  const Topic* topic = cluster.find(goal.topic);
  if (topic == nullptr) return fmt::format("the topic {} does not exist", goal.topic);
  const int needed = topic->configs.min_insync_replicas;
  const bool lowers = std::ranges::any_of(
      topic->partitions, [&](const Partition& partition) { return partition.target().size() > goal.factor; });
  if (!lowers || std::cmp_greater_equal(goal.factor, needed)) return {};
  return fmt::format(
      "{} has min.insync.replicas={}. With a replication factor of {}, acks=all would succeed with fewer copies than "
      "that. Lower min.insync.replicas first",
      goal.topic, needed, goal.factor);
}

}  // namespace

std::optional<Obstacle::Kind> Goal::objection(const PartitionRef& partition, const Risks& risks) const {
  if (!risks.any()) return std::nullopt;
  const bool is_known = !confirmed_risks || confirmed_risks->contains(partition.name());
  if (is_known && accepts_risks) return std::nullopt;
  if (risks.is_weaker && !(is_known && allow_fewer_racks)) return Obstacle::Kind::weaker;
  // An empty partition is copied before a client would stop retrying.
  if (risks.pauses_clients && partition.partition->bytes() > 0) return Obstacle::Kind::pauses_clients;
  return risks.has_no_spare ? std::optional(Obstacle::Kind::no_spare_replica) : std::nullopt;
}

std::string check_goal(const Cluster& cluster, const Goal& goal) {
  if (goal.kind == Kind::racks) return check_racks(cluster);
  return goal.kind == Kind::factor ? check_factor(cluster, goal) : check_brokers(cluster, goal);
}

Plan make_plan(const Cluster& cluster, const Goal& goal) {
  Plan plan;
  Layout layout(cluster, goal);
  if (goal.kind == Kind::fill) plan_fill(layout, goal, plan);
  else plan_each_partition(layout, goal, plan);
  plan.moves = layout.moves();
  for (const PartitionRef& moving : moving_partitions(cluster)) {
    if (concerns(goal, moving)) plan.under_way.push_back(moving);
  }
  return plan;
}

}  // namespace hayward::tools::replicas
