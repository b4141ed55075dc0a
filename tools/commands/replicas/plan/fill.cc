// Plans the goal `fill`. A broker that holds less than its share takes replicas from brokers that hold more than
// theirs. A share does not depend on where the replicas are, so each move brings the end closer.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "tools/commands/replicas/plan/layout.h"
#include "tools/commands/replicas/plan/safety.h"

namespace hayward::tools::replicas {
namespace {

struct Range {
  std::int64_t least = 0, most = 0;
};

// How many replicas of one partition each rack has when they are spread as evenly as its brokers allow.
struct EvenSpread {
  std::vector<Range> racks;
  std::int64_t level = 0;       // the most that any rack has
  std::int64_t partitions = 0;  // those that can use the whole ranges
};

EvenSpread spread_evenly(Layout& layout, std::int64_t factor) {
  EvenSpread spread{std::vector<Range>(layout.hosts().size())};
  std::int64_t places = 0;
  while (places < factor && spread.level < factor) {
    ++spread.level;
    for (std::size_t rack = 0; rack < spread.racks.size(); ++rack) places += layout.brokers_in(rack) >= spread.level;
  }
  for (std::size_t rack = 0; rack < spread.racks.size(); ++rack) {
    const std::int64_t most = std::min(layout.brokers_in(rack), spread.level);
    spread.racks[rack] = {places > factor ? std::min(most, spread.level - 1) : most, most};
  }
  return spread;
}

// How many replicas each broker should hold. Returns the share of one broker, by Host::rack.
//
// A partition stays spread over its racks, so each rack holds at least a certain number of replicas, and at most
// another one. The average of all brokers counts only between these limits.
std::vector<std::int64_t> shares_by_rack(Layout& layout) {
  std::map<std::int64_t, EvenSpread> by_factor;
  std::vector<Range> limits(layout.hosts().size());
  std::int64_t replicas = 0;
  for (const TopicDraft& topic : layout.topics()) {
    for (const Draft& draft : topic.partitions) {
      const auto factor = std::ssize(draft.replicas);
      replicas += factor;
      const auto [entry, is_new] = by_factor.try_emplace(factor);
      EvenSpread& spread = entry->second;
      if (is_new) spread = spread_evenly(layout, factor);
      // The writes survive the loss of a rack with the lower number, but not of one with the higher. So no replica can
      // change its rack without making the partition weaker.
      const bool is_fixed = spread.level > 1 && factor - (spread.level - 1) == topic.topic->configs.min_insync_replicas;
      spread.partitions += !is_fixed;
      for (std::size_t rack = 0; is_fixed && rack < limits.size(); ++rack) {
        if (spread.racks[rack].most == 0) continue;
        const std::int64_t held =
            std::clamp(count_in(draft.replicas, rack), spread.racks[rack].least, spread.racks[rack].most);
        limits[rack].least += held;
        limits[rack].most += held;
      }
    }
  }
  const auto brokers = std::ranges::count_if(layout.hosts(), &Host::counts);
  std::vector<std::int64_t> shares(limits.size());
  for (std::size_t rack = 0; rack < limits.size(); ++rack) {
    for (const auto& [factor, spread] : by_factor) {
      limits[rack].least += spread.partitions * spread.racks[rack].least;
      limits[rack].most += spread.partitions * spread.racks[rack].most;
    }
    if (const std::int64_t in_rack = layout.brokers_in(rack); in_rack > 0)
      shares[rack] = std::clamp(replicas / brokers, limits[rack].least / in_rack, limits[rack].most / in_rack);
  }
  return shares;
}

// The early passes take an equal part of each topic, so that the broker gets its share of the traffic too.
enum class Pass : std::uint8_t { part_rounded_down, part_rounded_up, anything, with_risks };

// An order that has nothing to do with names or sizes, and is the same in each run (FNV-1a).
std::uint64_t scatter(std::string_view text) {
  std::uint64_t hash = 14695981039346656037U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return hash * 0x9E3779B97F4A7C15U;
}

class Filler {
 public:
  Filler(Layout& layout, const Goal& goal, Hosts receivers)
      : layout_(layout), goal_(goal), receivers_(std::move(receivers)), shares_(shares_by_rack(layout)) {
    count_totals();
    std::vector<std::pair<std::uint64_t, TopicDraft*>> keyed;
    for (TopicDraft& topic : layout_.topics()) keyed.emplace_back(scatter(topic.topic->name), &topic);
    std::ranges::sort(keyed);
    for (const auto& [key, topic] : keyed) order_.push_back(topic);
  }

  void take_replicas() {
    for (const Pass pass : {Pass::part_rounded_down, Pass::part_rounded_up}) take_replicas(pass);
    for (const Pass pass : {Pass::anything, Pass::with_risks}) {
      while (take_replicas(pass)) shares_ = shares_by_rack(layout_);
    }
  }

  // Changing the order of the replicas copies nothing.
  void take_leaderships() {
    for (bool changed = true; std::exchange(changed, false);) {
      for (TopicDraft* topic : order_) layout_.visit(*topic, [&](Draft& draft) { changed |= take_leadership(draft); });
    }
  }

  // Why the broker has not got its share, if it has passed over a replica.
  std::optional<Obstacle::Kind> obstacle_of(const Host& host) const {
    const auto found = obstacles_.find(host.id());
    return wants_replicas(host) && found != obstacles_.end() ? std::optional(found->second) : std::nullopt;
  }
  bool wants_replicas(const Host& host) const { return surplus(host) < 0; }

 private:
  void count_totals() {
    std::int64_t partitions = 0, leaders = 0;
    for (const TopicDraft& topic : layout_.topics()) {
      partitions += std::ssize(topic.partitions);
      for (const Draft& draft : topic.partitions) replicas_ += std::ssize(draft.replicas);
    }
    for (const Host& host : layout_.hosts()) leaders += host.counts && !host.broker->demoted;
    leader_share_ = partitions / std::max<std::int64_t>(1, leaders);
  }

  std::int64_t surplus(const Host& host) const { return host.replicas - shares_[host.rack]; }
  bool should_hand_over(const Host& from, const Host& to) const {
    return to.preferred < leader_share_ && from.preferred > leader_share_;
  }

  // There is a choice, so partitions that would need further copies, or that are in trouble, stay where they are.
  static bool may_change(const Draft& draft) {
    return draft.has_leader && !draft.partition->is_moving() && std::ranges::all_of(draft.replicas, &Host::is_open);
  }

  bool take_replicas(Pass pass) {
    bool changed = false;
    for (TopicDraft* topic : order_) {
      Hosts hungry = receivers_;
      std::erase_if(hungry, [this](const Host* host) { return !wants_replicas(*host); });
      if (hungry.empty()) break;
      std::int64_t of_topic = 0;
      for (const Draft& draft : topic->partitions) of_topic += std::ssize(draft.replicas);
      const std::int64_t rounding = pass == Pass::part_rounded_up ? replicas_ - 1 : 0;
      const auto wants_topic = [&](const Host& host) {
        return pass >= Pass::anything || (host.of_topic + 1) * replicas_ <= shares_[host.rack] * of_topic + rounding;
      };
      layout_.visit(*topic, [&](Draft& draft) {
        if (!may_change(draft)) return;
        for (Host* host : hungry) {
          if (wants_replicas(*host) && wants_topic(*host) && !draft.is_on(*host)) changed |= take(draft, *host, pass);
        }
      });
    }
    return changed;
  }

  bool take(Draft& draft, Host& receiver, Pass pass) {
    if (draft.would_pause() && pass != Pass::with_risks) return false;
    const auto position = choose_giver(draft, receiver, pass);
    if (!position) return false;
    if (receiver.largest_fit < draft.bytes) {
      obstacles_[receiver.id()] = Obstacle::Kind::no_space;
      return false;
    }
    Hosts replicas = draft.replicas;
    replicas[*position] = &receiver;
    const Risks risks{weakening(layout_, draft, draft.replicas, replicas) != Weakening::none, draft.would_pause()};
    if (const auto objection = goal_.objection(draft.ref(), risks)) {
      obstacles_.try_emplace(receiver.id(), *objection);
      return false;
    }
    layout_.assign(draft, std::move(replicas), risks);
    return true;
  }

  // No share is worth a partition that is certainly weaker.
  std::optional<std::size_t> choose_giver(const Draft& draft, Host& receiver, Pass pass) {
    const Hosts& replicas = draft.replicas;
    const auto rank = [&](std::size_t i) { return std::tuple(replicas[i]->of_topic, surplus(*replicas[i])); };
    const Weakening worst = pass == Pass::with_risks ? Weakening::possible : Weakening::none;
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      const Host& giver = *replicas[i];
      if (surplus(giver) <= 0 || !contains(draft.partition->replicas, giver.id())) continue;
      if (i == 0 && pass < Pass::anything && !should_hand_over(giver, receiver)) continue;
      if (best && rank(i) <= rank(*best)) continue;
      if (giver.rack != receiver.rack) {
        if (count_in(replicas, giver.rack) <= count_in(replicas, receiver.rack)) continue;
        Hosts after = replicas;
        after[i] = &receiver;
        if (weakening(layout_, draft, replicas, after) > worst) {
          if (pass == Pass::with_risks && draft.partition->isr.size() < replicas.size())
            obstacles_.try_emplace(receiver.id(), Obstacle::Kind::not_in_sync);
          continue;
        }
      }
      best = i;
    }
    return best;
  }

  bool take_leadership(Draft& draft) {
    if (!may_change(draft)) return false;
    for (std::size_t i = 1; i < draft.replicas.size(); ++i) {
      Host* host = draft.replicas[i];
      if (!should_hand_over(*draft.replicas.front(), *host) || std::ranges::count(receivers_, host) == 0) continue;
      Hosts replicas = draft.replicas;
      std::swap(replicas.front(), replicas[i]);
      layout_.assign(draft, std::move(replicas));
      return true;
    }
    return false;
  }

  Layout& layout_;
  const Goal& goal_;
  Hosts receivers_;
  std::vector<std::int64_t> shares_;  // of one broker, by rack
  std::vector<TopicDraft*> order_;
  std::int64_t replicas_ = 0, leader_share_ = 0;
  std::map<NodeId, Obstacle::Kind> obstacles_;
};

void add_elections(Layout& layout, const Nodes& brokers, Plan& plan) {
  for (const TopicDraft& topic : layout.topics()) {
    for (const Draft& draft : topic.partitions) {
      const Partition& now = *draft.partition;
      if (now.is_moving() || !draft.has_leader || draft.replicas.empty()) continue;
      const NodeId first = draft.replicas.front()->id();
      if (first != now.leader && first == now.replicas.front() && contains(now.isr, first) && contains(brokers, first))
        plan.elections.push_back({topic.topic, &now});
    }
  }
}

}  // namespace

void plan_fill(Layout& layout, const Goal& goal, Plan& plan) {
  const Nodes& brokers = goal.brokers;
  Hosts receivers;
  for (const NodeId id : brokers) {
    Host* host = layout.find(id);
    if (host != nullptr && host->is_open()) receivers.push_back(host);
    else plan.obstacles.push_back({{}, Obstacle::Kind::broker_down, id});
  }
  Filler filler(layout, goal, receivers);
  filler.take_replicas();
  filler.take_leaderships();
  for (const Host* host : receivers) {
    if (const auto obstacle = filler.obstacle_of(*host)) plan.obstacles.push_back({{}, *obstacle, host->id()});
  }
  if (std::ranges::any_of(receivers, [&](const Host* host) { return filler.wants_replicas(*host); })) {
    for (const Host& host : layout.hosts()) {
      if (!host.is_open() && host.replicas > 0 && !contains(brokers, host.id()))
        plan.obstacles.push_back({{}, Obstacle::Kind::cannot_give, host.id()});
    }
  }
  add_elections(layout, brokers, plan);
}

}  // namespace hayward::tools::replicas
