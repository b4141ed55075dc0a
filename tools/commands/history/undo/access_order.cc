// The order of ACLs and quotas; see order.h.
//
// The way leads through the union of both ends' ACLs, which decides as they do wherever they agree. A DENY comes before
// the ALLOWs that it restricts, and goes after them.
//
// With allow.everyone.if.no.acl.found, the first ACL of a resource takes it away from all who are not named. So the
// ACLs of a resource that has none at one end form a group. A prefix joins the groups of all such resources that it
// covers.
#include <map>
#include <set>

#include "engine/core/authorizer/acl_codes.h"
#include "engine/core/authorizer/acl_meaning.h"
#include "tools/commands/history/undo/order.h"

namespace hayward::tools::history {
namespace {

const core::Acl& acl_in(const Restoration* each) { return std::get<core::Acl>(each->item); }

// The resources of an ACL. "*" is the empty prefix. In ascending order, a prefix comes directly before all that it
// covers.
struct Pattern {
  explicit Pattern(const core::Acl& acl)
      : type(static_cast<core::ResourceType>(acl.resource_type)),
        name(acl.resource_name),
        is_literal(static_cast<core::PatternType>(acl.pattern_type) != core::PatternType::prefixed) {
    if (is_literal && name == core::acl_wildcard) std::tie(name, is_literal) = std::pair("", false);
    if (type == core::ResourceType::cluster && !is_literal && core::cluster_resource_name.starts_with(name))
      std::tie(name, is_literal) = std::pair(core::cluster_resource_name, true);  // there is no other cluster
  }
  bool covers(const Pattern& other) const {
    return is_literal ? *this == other : type == other.type && other.name.starts_with(name);
  }
  friend auto operator<=>(const Pattern&, const Pattern&) = default;

  core::ResourceType type;
  std::string_view name;
  bool is_literal;
};

class Patterns {
 public:
  void add(const Pattern& pattern) {
    if (cover(pattern)) return;
    auto next = widest_.upper_bound(pattern);
    while (next != widest_.end() && pattern.covers(*next)) next = widest_.erase(next);
    widest_.insert(next, pattern);
  }
  bool cover(const Pattern& pattern) const {
    const auto next = widest_.upper_bound(pattern);
    return next != widest_.begin() && std::prev(next)->covers(pattern);
  }
  bool overlap(const Pattern& pattern) const {
    const auto next = widest_.upper_bound(pattern);
    return cover(pattern) || (next != widest_.end() && pattern.covers(*next));
  }

 private:
  std::set<Pattern> widest_;  // none of them covers another
};

// The resources that have ACLs at the start, or at the end. `changed` is in ascending order of ACL.
Patterns guarded_resources(const core::Image& start, const Group& changed, bool at_end) {
  Patterns guarded;
  auto next = changed.begin();
  for (const auto& entry : start.acls().by_value()) {
    while (at_end && next != changed.end() && acl_in(*next) < entry.second) ++next;
    if (!at_end || next == changed.end() || acl_in(*next) != entry.second) guarded.add(Pattern(entry.second));
  }
  for (const Restoration* each : changed)
    if (at_end && exists(each->value) && each->state != Restoration::State::unchosen)
      guarded.add(Pattern(acl_in(each)));
  return guarded;
}

// Returns the single DENYs, the groups, and the single ALLOWs. In a group, the DENYs come first.
std::array<std::vector<Group>, 3> acl_phases(const Group& changed, const std::optional<Patterns>& guarded) {
  std::array<std::vector<Group>, 3> phases;
  const auto denies = [](const Restoration* each) { return core::denies(acl_in(each)); };
  const auto pattern_of = [](const Restoration* each) { return Pattern(acl_in(each)); };
  const auto add_single = [&](Restoration* each) {
    if (each->state != Restoration::State::unchosen) phases[denies(each) ? 0 : 2].push_back({each});
  };
  Group open;
  for (Restoration* each : changed) {
    if (guarded && !guarded->cover(pattern_of(each))) open.push_back(each);
    else add_single(each);
  }
  std::ranges::sort(open, {}, pattern_of);
  for (auto first = open.begin(), end = first; first != open.end(); first = end) {
    while (end != open.end() && pattern_of(*first).covers(pattern_of(*end))) ++end;
    const bool is_chosen =
        std::any_of(first, end, [](const auto* each) { return each->state != Restoration::State::unchosen; });
    std::ranges::sort(first, end, {}, [&](const Restoration* each) { return std::pair(!denies(each), each); });
    if (std::all_of(first, end, denies)) std::for_each(first, end, add_single);
    else if (is_chosen) phases[1].emplace_back(first, end);
  }
  return phases;
}

class AclRounds {
 public:
  explicit AclRounds(const OrderRules& rules) : rules_(rules) {}

  void add(std::vector<Group> phase) {
    for (const Group& group : phase) {
      if (const auto reason = why_held_back(group))
        for (Restoration* each : group) each->give_up(Restoration::State::held_back, *reason);
    }
    std::array<Round, 2> rounds;
    for (Group& group : phase) {
      const bool is_of_cluster = Pattern(acl_in(group.front())).type == core::ResourceType::cluster;
      for (const Restoration* each : group)
        if (each->stays()) unfinished_.add(Pattern(acl_in(each)));
      std::erase_if(group, [](const Restoration* each) { return !each->is_wanted(); });
      if (!group.empty()) rounds[is_of_cluster ? 1 : 0].groups.push_back(std::move(group));
    }
    if (!rounds[0].groups.empty()) others_.push_back(std::move(rounds[0]));
    if (!rounds[1].groups.empty()) of_cluster_.push_back(std::move(rounds[1]));
  }

  // The ACLs of the cluster come last, because they can take from the caller the right to go on.
  std::vector<Round> take() {
    std::ranges::move(of_cluster_, std::back_inserter(others_));
    return std::move(others_);
  }

 private:
  std::optional<std::string> why_held_back(const Group& group) const {
    if (std::ranges::any_of(group, [&](const Restoration* each) { return unfinished_.overlap(Pattern(acl_in(each))); }))
      return "it is safe only after another ACL of the same resources, which is not undone";
    if (group.size() == 1) return std::nullopt;
    const auto reason =
        std::ranges::any_of(group, &Restoration::stays)
            ? "it must change together with another ACL, which is filtered out, after the range, or not undone"
            : rules_.why_not_at_once(group);
    if (!reason) return std::nullopt;
    return *reason +
           ". Otherwise it can lock somebody out. If allow.everyone.if.no.acl.found is false on all nodes, add "
           "--allow-everyone false";
  }

  const OrderRules& rules_;
  Patterns unfinished_;  // of the earlier phases
  std::vector<Round> others_, of_cluster_;
};

}  // namespace

std::vector<Round> order_acls(const core::Image& start, std::span<Restoration> all, const OrderRules& rules) {
  Group changed;
  for (Restoration& each : all)
    if (std::holds_alternative<core::Acl>(each.item)) changed.push_back(&each);
  if (!std::ranges::is_sorted(changed, {}, acl_in)) std::ranges::sort(changed, {}, acl_in);
  AclRounds rounds(rules);
  for (const bool adds : {true, false}) {
    Group some = changed;
    std::erase_if(some, [&](const Restoration* each) { return exists(each->value) != adds; });
    if (some.empty()) continue;
    auto phases = acl_phases(
        some, rules.may_allow_everyone ? std::optional(guarded_resources(start, changed, !adds)) : std::nullopt);
    if (!adds) std::ranges::reverse(phases);
    for (std::vector<Group>& phase : phases) rounds.add(std::move(phase));
  }
  return rounds.take();
}

// Most quotas only slow a client. But the rate of connections can shut an address out, so an address gets its own quota
// before the default changes, and loses it after that.
std::vector<Round> order_quotas(std::span<Restoration> all) {
  std::array<std::map<core::QuotaEntity, Group>, 3> phases;
  std::size_t first_unfinished = phases.size();
  for (Restoration& each : all) {
    const auto* quota = std::get_if<QuotaItem>(&each.item);
    if (quota == nullptr) continue;
    const auto address = quota->entity.find("ip");
    const bool is_address = address != quota->entity.end();
    const std::size_t phase = !is_address ? 0 : !address->second ? 1 : exists(each.value) ? 0 : 2;
    if (is_address && each.stays()) first_unfinished = std::min(first_unfinished, phase);
    if (each.is_wanted()) phases[phase][quota->entity].push_back(&each);
  }
  std::vector<Round> rounds;
  for (std::size_t phase = 0; phase < phases.size(); ++phase) {
    Round round;
    for (auto& [entity, group] : phases[phase]) {
      if (phase <= first_unfinished) round.groups.push_back(group);
      else
        for (Restoration* each : group)
          each->give_up(Restoration::State::held_back,
                        "without the quota of an address that is not undone, it could shut a client out");
    }
    if (!round.groups.empty()) rounds.push_back(std::move(round));
  }
  return rounds;
}

}  // namespace hayward::tools::history
