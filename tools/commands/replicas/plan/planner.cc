// See planner.h. The goals `drain`, `racks` and `factor` say for each partition whether it must move, and share the
// choice of its replicas.
#include "tools/commands/replicas/plan/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "engine/core/marks.h"
#include "tools/commands/replicas/plan/layout.h"
#include "tools/commands/replicas/plan/safety.h"

namespace hayward::tools::replicas {
namespace {

using Kind = Goal::Kind;

bool has(const Hosts& hosts, const Host& host) { return std::ranges::find(hosts, &host) != hosts.end(); }
bool is_demoted(const Host* host) { return host->broker->demoted; }

// Hosts lie in the order of their ids, so the lower id wins a tie.
bool is_emptier(const Host* a, const Host* b) {
  return std::tie(a->broker->demoted, a->of_topic, a->bytes, a->replicas, a) <
         std::tie(b->broker->demoted, b->of_topic, b->bytes, b->replicas, b);
}

// How crowded the rack of `host` is with these replicas. A broker without a rack may share one with any of them.
std::int64_t crowding(const Hosts& hosts, const Host& host) {
  return 2 * count_in(hosts, host.rack) + !host.has_rack();
}

// Which of the equally placed replicas a partition can spare best; greater is better.
auto spare_rank(const Draft& draft, const Host& host) {
  return std::tuple(host.broker->demoted, &host != draft.replicas.front(), host.id() != draft.partition->leader,
                    host.of_topic, host.bytes, host.replicas);
}

// The first replica is the preferred leader, so a new replica takes the position of the one that it replaces. But a
// demoted broker never moves to the front. `chosen` has the old replicas first.
Hosts in_old_positions(const Hosts& old, const Hosts& chosen) {
  Hosts ordered;
  auto next_new = std::ranges::find_if(chosen, [&](const Host* host) { return !has(old, *host); });
  for (Host* host : old) {
    if (has(chosen, *host)) ordered.push_back(host);
    else if (next_new != chosen.end()) ordered.push_back(*next_new++);
  }
  ordered.insert(ordered.end(), next_new, chosen.end());
  const auto leader = std::ranges::find_if_not(ordered, is_demoted);
  if (ordered.front() != old.front() && leader != ordered.end()) std::iter_swap(ordered.begin(), leader);
  return ordered;
}

// Chooses the replicas of one partition, for the goals `drain`, `racks` and `factor`.
//
// A new replica goes to the rack that has the fewest replicas of the partition, and there to the emptiest broker. If
// that makes the partition weaker (safety.h), the chooser tries the rack that the old replica leaves. A partition gets
// weaker only if neither helps, and only if the user accepts it.
class Chooser {
 public:
  Chooser(Layout& layout, const Goal& goal) : layout_(layout), goal_(goal) {}

  bool must_move(const Draft& draft) const;
  // Call this only inside Layout::visit().
  std::optional<Obstacle::Kind> move(Draft& draft);

 private:
  struct Way {
    bool keeps_racks = false;     // a new replica goes to the rack of one that leaves, if it can
    bool avoids_demoted = false;  // otherwise a demoted broker only comes last among those of equally good racks
    bool is_ideal = false;        // as if no broker were down, behind or full
  };
  // From the best to the worst.
  enum class Flaw : std::uint8_t { none, demoted_leader, weaker, fewer_racks };

  std::size_t factor_of(const Draft& draft) const;
  // Returns too few replicas if no broker can take the rest.
  Hosts choose(const Draft& draft, Way way) const;
  Hosts keep(const Draft& draft, Way way) const;
  bool spread_further(const Draft& draft, Hosts& chosen, Way way) const;
  // Considers only the racks that have fewer than `limit` of the chosen replicas.
  Host* best_target(const Draft& draft, const Hosts& chosen, Way way, std::int64_t limit = INT64_MAX) const;
  bool is_weaker(const Draft& draft, const Hosts& chosen) const;
  bool lacks_racks(const Draft& draft, const Hosts& chosen) const;
  Flaw flaw_of(const Draft& draft, const Hosts& chosen) const;

  Layout& layout_;
  const Goal& goal_;
};

bool Chooser::must_move(const Draft& draft) const {
  if (goal_.kind == Kind::factor) return draft.topic->name == goal_.topic && draft.replicas.size() != goal_.factor;
  if (goal_.kind == Kind::drain)
    return std::ranges::any_of(draft.replicas, [&](const Host* host) { return contains(goal_.brokers, host->id()); });
  if (is_surely_even(layout_, draft.replicas)) return false;
  Hosts better = draft.replicas;
  return spread_further(draft, better, {.is_ideal = true});
}

std::optional<Obstacle::Kind> Chooser::move(Draft& draft) {
  if (!draft.has_leader) return Obstacle::Kind::no_leader;
  Hosts best = choose(draft, {});
  if (best.size() < factor_of(draft)) {
    const auto lacks_only_space = [&](const Host& host) {
      return host.is_open() && !draft.is_on(host) && !has(best, host);
    };
    return std::ranges::any_of(layout_.hosts(), lacks_only_space) ? Obstacle::Kind::no_space
                                                                  : Obstacle::Kind::too_few_brokers;
  }
  // The controller would wait for the replicas that stay, perhaps for ever.
  const auto is_in_sync = [&](const Host* host) { return draft.is_in_sync(*host); };
  if (best.size() < draft.replicas.size() && !std::ranges::all_of(best, is_in_sync)) return Obstacle::Kind::not_in_sync;
  Flaw flaw = flaw_of(draft, best);
  for (const Way way : {Way{true, false}, Way{false, true}, Way{true, true}}) {
    if (flaw == Flaw::none) break;
    Hosts other = choose(draft, way);
    if (other.size() < best.size()) continue;
    if (const Flaw of_other = flaw_of(draft, other); of_other < flaw) {
      best = std::move(other);
      flaw = of_other;
    }
  }
  if (flaw == Flaw::fewer_racks && (!goal_.allow_fewer_racks || goal_.kind == Kind::racks))
    return Obstacle::Kind::fewer_racks;
  Risks risks;
  risks.is_weaker = flaw >= Flaw::weaker && is_weaker(draft, best);
  risks.pauses_clients =
      draft.would_pause() && !std::ranges::all_of(best, [&](const Host* host) { return draft.is_on(*host); });
  risks.has_no_spare = loses_spare_replicas(draft, best);
  risks.gives_up_dead_rack = !risks.is_weaker && would_be_weaker_if_all_ran(draft, best);
  if (const auto objection = goal_.objection(draft.ref(), risks)) return objection;
  layout_.assign(draft, in_old_positions(draft.replicas, best), risks);
  return std::nullopt;
}

std::size_t Chooser::factor_of(const Draft& draft) const {
  return goal_.kind == Kind::factor ? goal_.factor : draft.replicas.size();
}

Hosts Chooser::choose(const Draft& draft, Way way) const {
  Hosts chosen = keep(draft, way);
  while (chosen.size() < factor_of(draft)) {
    Host* host = best_target(draft, chosen, way);
    if (host == nullptr) return chosen;
    chosen.push_back(host);
  }
  while (goal_.kind == Kind::racks && !is_surely_even(layout_, chosen) && spread_further(draft, chosen, way)) {
  }
  return chosen;
}

// The replicas that stay.
Hosts Chooser::keep(const Draft& draft, Way way) const {
  Hosts kept = draft.replicas;
  std::erase_if(kept, [](const Host* host) { return !host->stays; });
  // A move does not end while it would remove a replica that is in sync and keep one that is not.
  const auto rank = [&](const Host* host) {
    return std::tuple(!way.is_ideal && !draft.is_in_sync(*host), crowding(kept, *host), spare_rank(draft, *host));
  };
  while (kept.size() > factor_of(draft)) kept.erase(std::ranges::max_element(kept, {}, rank));
  return kept;
}

// Moves one replica from the fullest rack to the emptiest one. Returns false if that gains nothing.
bool Chooser::spread_further(const Draft& draft, Hosts& chosen, Way way) const {
  Hosts next = chosen;
  const auto giver = std::ranges::max_element(next, {}, [&](const Host* host) {
    return std::tuple(count_in(chosen, host->rack), !host->stays, !draft.is_in_sync(*host), spare_rank(draft, *host));
  });
  Host* taker =
      best_target(draft, chosen, {false, way.avoids_demoted, way.is_ideal}, count_in(chosen, (*giver)->rack) - 1);
  if (taker == nullptr) return false;
  next.erase(giver);
  next.push_back(taker);
  if (weakening(layout_, draft, chosen, next) != Weakening::none) return false;
  chosen = std::move(next);
  return true;
}

Host* Chooser::best_target(const Draft& draft, const Hosts& chosen, Way way, std::int64_t limit) const {
  // Of two racks with as many replicas, the one with fewer in sync is nearer.
  const auto distance = [&](const Host& host) -> std::int64_t {
    if (way.keeps_racks && count_in(chosen, host.rack) < count_in(draft.replicas, host.rack)) return 0;
    const auto is_in_sync_there = [&](const Host* other) {
      return other->rack == host.rack && draft.is_in_sync(*other);
    };
    return way.keeps_racks + crowding(chosen, host) * (std::ssize(chosen) + 1) +
           std::ranges::count_if(chosen, is_in_sync_there);
  };
  Host* best = nullptr;
  std::int64_t least = INT64_MAX;
  // This runs several times for each partition, so it looks at the brokers of a rack only if that rack can win.
  for (const Hosts& rack : layout_.hosts_by_rack()) {
    const std::int64_t far = distance(*rack.front());
    if (far > least || count_in(chosen, rack.front()->rack) >= limit) continue;
    const bool takes_first = way.is_ideal && far == 0;  // only its rack matters
    for (Host* host : rack) {
      if (way.is_ideal ? !host->is_expected : host->largest_fit < draft.bytes || !host->stays) continue;
      if (far == least && !(takes_first ? host < best : is_emptier(host, best))) continue;
      if (draft.is_on(*host) || has(chosen, *host) || (way.avoids_demoted && is_demoted(host))) continue;
      best = host;
      least = far;
      if (takes_first) break;
    }
  }
  return best;
}

// Whoever lowers a factor asks for fewer copies.
bool Chooser::is_weaker(const Draft& draft, const Hosts& chosen) const {
  return chosen.size() >= draft.replicas.size() && weakening(layout_, draft, draft.replicas, chosen) != Weakening::none;
}

// Whether the partition would be spread better if no broker were down, behind or full. A drain only keeps what there
// is.
bool Chooser::lacks_racks(const Draft& draft, const Hosts& chosen) const {
  if (count_racks(chosen) < std::min({chosen.size(), layout_.racks(), count_racks(draft.replicas)})) return true;
  if (goal_.kind == Kind::drain || is_surely_even(layout_, chosen)) return false;
  const Hosts ideal = choose(draft, {.is_ideal = true});
  return is_less_even(chosen, ideal) && !is_weaker(draft, ideal);
}

Chooser::Flaw Chooser::flaw_of(const Draft& draft, const Hosts& chosen) const {
  if (lacks_racks(draft, chosen)) return Flaw::fewer_racks;
  if (is_weaker(draft, chosen)) return Flaw::weaker;
  const auto can_lead = [&](const Host* host) { return !is_demoted(host) && draft.is_in_sync(*host); };
  return std::ranges::any_of(chosen, can_lead) ? Flaw::none : Flaw::demoted_leader;
}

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
