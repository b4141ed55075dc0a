// See planner.h. The goals `drain`, `racks` and `factor` say for each partition whether it must move, and share the
// choice of its replicas.
#include "tools/replicas/plan/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <tuple>

#include "tools/replicas/plan/fill.h"
#include "tools/replicas/plan/layout.h"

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

bool shares_rack(const Hosts& hosts, const Host* host) {
  return std::ranges::count(hosts, host->rack, &Host::rack) > 1;
}

class Chooser {
 public:
  Chooser(Layout& layout, const Goal& goal) : layout_(layout), goal_(goal) {}

  bool must_move(const Topic& topic, const Draft& draft) const {
    if (goal_.kind == Kind::factor) return topic.name == goal_.topic && draft.replicas.size() != goal_.factor;
    if (goal_.kind == Kind::racks) return count_racks(draft.replicas) < possible_racks(draft.replicas.size());
    return std::ranges::any_of(draft.replicas, [&](const Host* host) { return contains(goal_.brokers, host->id()); });
  }

  std::optional<Obstacle::Kind> move(Draft& draft) {
    if (!draft.has_leader) return Obstacle::Kind::no_leader;
    const std::size_t factor = goal_.kind == Kind::factor ? goal_.factor : draft.replicas.size();
    Hosts chosen = keep(draft, factor);
    const std::size_t kept = chosen.size(), most_racks = count_racks(chosen) + factor - kept;
    while (chosen.size() < factor) {
      Host* host = best_target(draft, chosen);
      if (host == nullptr)
        return has_candidate(draft, chosen) ? Obstacle::Kind::no_space : Obstacle::Kind::too_few_brokers;
      chosen.push_back(host);
    }
    const bool gains_racks = goal_.kind == Kind::racks || factor > draft.replicas.size();
    const std::size_t wanted = std::min(possible_racks(factor), gains_racks ? most_racks : count_racks(draft.replicas));
    const bool may_lose_racks = goal_.allow_fewer_racks && goal_.kind != Kind::racks;
    if (count_racks(chosen) < wanted && !may_lose_racks) return Obstacle::Kind::fewer_racks;
    layout_.assign(draft, in_old_positions(draft.replicas, chosen, kept));
    return std::nullopt;
  }

 private:
  std::size_t possible_racks(std::size_t factor) const { return std::min(factor, layout_.racks()); }

  // The replicas that stay.
  Hosts keep(const Draft& draft, std::size_t factor) const {
    Hosts kept = draft.replicas;
    std::erase_if(kept, [](const Host* host) { return !host->stays; });
    const auto drop_one = [&](bool must_share_rack) {
      // A move does not end while it would remove a replica that is in sync and keep one that is not.
      const auto rank = [&](const Host* host) {
        return std::tuple(!must_share_rack || shares_rack(kept, host), !contains(draft.partition->isr, host->id()),
                          shares_rack(kept, host), host != draft.replicas.front(),
                          host->id() != draft.partition->leader, host->of_topic, host->bytes, host->replicas);
      };
      kept.erase(std::ranges::max_element(kept, {}, rank));
    };
    while (kept.size() > factor) drop_one(false);
    while (goal_.kind == Kind::racks && count_racks(kept) + factor - kept.size() < possible_racks(factor))
      drop_one(true);
    return kept;
  }

  static bool is_candidate(const Host& host, const Draft& draft, const Hosts& chosen) {
    return host.is_open() && !draft.is_on(host) && std::ranges::find(chosen, &host) == chosen.end();
  }

  bool has_candidate(const Draft& draft, const Hosts& chosen) {
    return std::ranges::any_of(layout_.hosts(), [&](const Host& host) { return is_candidate(host, draft, chosen); });
  }

  Host* best_target(const Draft& draft, const Hosts& chosen) {
    const auto is_emptier = [](const Host& a, const Host& b) {
      if (a.of_topic != b.of_topic) return a.of_topic < b.of_topic;
      return a.bytes != b.bytes ? a.bytes < b.bytes : a.replicas < b.replicas;
    };
    Host* best = nullptr;
    bool adds_rack = false;
    for (Host& host : layout_.hosts()) {
      // The cheap tests come first, because this loop visits every broker for every move.
      if (host.largest_fit < draft.bytes || (adds_rack && !is_emptier(host, *best))) continue;
      const bool is_new_rack = !uses_rack(chosen, host.rack);
      if (!is_new_rack && best != nullptr && (adds_rack || !is_emptier(host, *best))) continue;
      if (!is_candidate(host, draft, chosen)) continue;
      best = &host;
      adds_rack = is_new_rack;
    }
    return best;
  }

  // The first replica is the preferred leader, so a new replica takes the position of the one that it replaces.
  // `chosen` has the old replicas first, and the new ones from `next_new` on.
  static Hosts in_old_positions(const Hosts& old, const Hosts& chosen, std::size_t next_new) {
    Hosts ordered;
    for (Host* host : old) {
      if (std::ranges::find(chosen, host) != chosen.end()) ordered.push_back(host);
      else if (next_new < chosen.size()) ordered.push_back(chosen[next_new++]);
    }
    while (next_new < chosen.size()) ordered.push_back(chosen[next_new++]);
    return ordered;
  }

  Layout& layout_;
  const Goal& goal_;
};

// Large partitions are the hardest to fit, so they choose first.
void plan_each_partition(Layout& layout, const Goal& goal, Plan& plan) {
  Chooser chooser(layout, goal);
  std::vector<std::pair<std::int64_t, TopicDraft*>> order;
  for (TopicDraft& topic : layout.topics()) {
    const auto must_move = [&](const Draft& draft) { return chooser.must_move(*topic.topic, draft); };
    if (std::ranges::none_of(topic.partitions, must_move)) continue;
    std::ranges::sort(topic.partitions, {},
                      [](const Draft& draft) { return std::pair(-draft.bytes, draft.partition); });
    order.emplace_back(-std::ranges::find_if(topic.partitions, must_move)->bytes, &topic);
  }
  std::ranges::sort(order);
  for (const auto& entry : order) {
    TopicDraft& topic = *entry.second;
    layout.visit(topic, [&](Draft& draft) {
      if (!chooser.must_move(*topic.topic, draft)) return;
      if (const auto obstacle = chooser.move(draft))
        plan.obstacles.push_back({{topic.topic, draft.partition}, *obstacle});
    });
  }
}

std::string check_brokers(const Cluster& cluster, const Goal& goal) {
  for (const NodeId id : goal.brokers) {
    const Broker* broker = cluster.find(id);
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
  for (const Broker& broker : cluster.brokers) {
    if (broker.state != Broker::State::unregistered && !broker.draining && broker.rack.empty())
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

std::string check_goal(const Cluster& cluster, const Goal& goal) {
  if (goal.kind == Kind::racks) return check_racks(cluster);
  return goal.kind == Kind::factor ? check_factor(cluster, goal) : check_brokers(cluster, goal);
}

Plan make_plan(const Cluster& cluster, const Goal& goal) {
  Plan plan;
  Layout layout(cluster, goal);
  if (goal.kind == Kind::fill) plan_fill(layout, goal.brokers, plan);
  else plan_each_partition(layout, goal, plan);
  plan.moves = layout.moves();
  for (const PartitionRef& moving : moving_partitions(cluster)) {
    if (concerns(goal, moving)) plan.under_way.push_back(moving);
  }
  return plan;
}

}  // namespace hayward::tools::replicas
