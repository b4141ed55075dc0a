// See fill.h.
#include "tools/replicas/plan/fill.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace hayward::tools::replicas {
namespace {

// The early passes take an equal part of each topic, so that the broker gets its share of the traffic too.
enum class Pass : std::uint8_t { part_rounded_down, part_rounded_up, anything };

// An order that has nothing to do with names or sizes, and is the same in each run (FNV-1a).
std::uint64_t scatter(std::string_view text) {
  std::uint64_t hash = 14695981039346656037U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211U;
  return hash * 0x9E3779B97F4A7C15U;
}

class Filler {
 public:
  Filler(Layout& layout, Hosts receivers) : layout_(layout), receivers_(std::move(receivers)) {
    compute_shares();
    std::vector<std::pair<std::uint64_t, TopicDraft*>> keyed;
    for (TopicDraft& topic : layout_.topics()) keyed.emplace_back(scatter(topic.topic->name), &topic);
    std::ranges::sort(keyed);
    for (const auto& [key, topic] : keyed) order_.push_back(topic);
  }

  void take_replicas() {
    for (const Pass pass : {Pass::part_rounded_down, Pass::part_rounded_up}) take_replicas(pass);
    while (take_replicas(Pass::anything)) {
    }
  }

  // Changing the order of the replicas copies nothing.
  void take_leaderships() {
    for (bool changed = true; std::exchange(changed, false);) {
      for (TopicDraft* topic : order_) layout_.visit(*topic, [&](Draft& draft) { changed |= take_leadership(draft); });
    }
  }

  bool lacks_space(const Host& host) const { return wants_replicas(host) && too_full_.contains(host.id()); }
  bool wants_replicas(const Host& host) const { return surplus(host) < 0; }

 private:
  // A partition keeps its racks. So a rack holds at least one replica of each partition that has enough for all racks,
  // and at most the replicas that the other racks leave. The average of all brokers counts only between these limits.
  void compute_shares() {
    const auto racks = static_cast<std::int64_t>(layout_.racks());
    std::int64_t partitions = 0, least = 0, most = 0, brokers = 0, leaders = 0;
    for (const TopicDraft& topic : layout_.topics()) {
      for (const Draft& draft : topic.partitions) {
        const auto factor = std::ssize(draft.replicas);
        ++partitions;
        replicas_ += factor;
        least += factor >= racks;
        most += std::max<std::int64_t>(1, factor - racks + 1);
      }
    }
    for (const Host& host : layout_.hosts()) {
      brokers += host.stays;
      leaders += host.stays && !host.broker->demoted;
    }
    leader_share_ = partitions / std::max<std::int64_t>(1, leaders);
    shares_.resize(layout_.hosts().size());
    for (const Host& host : layout_.hosts()) {
      const std::int64_t in_rack = layout_.brokers_in(host.rack);
      if (host.stays) shares_[host.rack] = std::clamp(replicas_ / brokers, least / in_rack, most / in_rack);
    }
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
        return pass == Pass::anything || (host.of_topic + 1) * replicas_ <= shares_[host.rack] * of_topic + rounding;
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
    const auto position = choose_giver(draft, receiver, pass);
    if (!position) return false;
    if (receiver.largest_fit < draft.bytes) {
      too_full_.insert(receiver.id());
      return false;
    }
    Hosts replicas = draft.replicas;
    replicas[*position] = &receiver;
    layout_.assign(draft, std::move(replicas));
    return true;
  }

  std::optional<std::size_t> choose_giver(const Draft& draft, const Host& receiver, Pass pass) const {
    const Hosts& replicas = draft.replicas;
    const auto rank = [&](std::size_t i) { return std::tuple(replicas[i]->of_topic, surplus(*replicas[i])); };
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      const Host& giver = *replicas[i];
      if (surplus(giver) <= 0) continue;
      if (i == 0 && pass != Pass::anything && !should_hand_over(giver, receiver)) continue;
      const bool is_alone = std::ranges::count(replicas, giver.rack, &Host::rack) == 1;
      if (is_alone && giver.rack != receiver.rack && uses_rack(replicas, receiver.rack)) continue;
      if (!best || rank(i) > rank(*best)) best = i;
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
  Hosts receivers_;
  std::vector<TopicDraft*> order_;
  std::vector<std::int64_t> shares_;  // of one broker, by rack
  std::int64_t replicas_ = 0, leader_share_ = 0;
  std::set<NodeId> too_full_;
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

void plan_fill(Layout& layout, const Nodes& brokers, Plan& plan) {
  Hosts receivers;
  for (const NodeId id : brokers) {
    Host* host = layout.find(id);
    if (host != nullptr && host->is_open()) receivers.push_back(host);
    else plan.obstacles.push_back({{}, Obstacle::Kind::broker_down, id});
  }
  Filler filler(layout, receivers);
  filler.take_replicas();
  filler.take_leaderships();
  for (const Host* host : receivers) {
    if (filler.lacks_space(*host)) plan.obstacles.push_back({{}, Obstacle::Kind::no_space, host->id()});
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
