// See chooser.h.
#include "tools/commands/replicas/plan/chooser.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "tools/commands/replicas/plan/safety.h"

namespace hayward::tools::replicas {
namespace {

using Kind = Goal::Kind;

bool has(const Hosts& hosts, const Host& host) { return std::ranges::find(hosts, &host) != hosts.end(); }
bool is_demoted(const Host* host) { return host->broker->demoted; }

bool is_emptier(const Host& a, const Host& b) {
  return std::tie(a.broker->demoted, a.of_topic, a.bytes, a.replicas) <
         std::tie(b.broker->demoted, b.of_topic, b.bytes, b.replicas);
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

}  // namespace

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
  Host* taker = best_target(draft, chosen, {false, way.avoids_demoted, way.is_ideal});
  if (taker == nullptr || count_in(chosen, taker->rack) + 1 >= count_in(chosen, (*giver)->rack)) return false;
  next.erase(giver);
  next.push_back(taker);
  if (weakening(layout_, draft, chosen, next) != Weakening::none) return false;
  chosen = std::move(next);
  return true;
}

Host* Chooser::best_target(const Draft& draft, const Hosts& chosen, Way way) const {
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
  for (Host& host : layout_.hosts()) {
    // The cheap tests come first, because this loop visits every broker for every move.
    if (way.is_ideal ? !host.is_expected : host.largest_fit < draft.bytes || !host.stays) continue;
    if (least == 0 && (!is_emptier(host, *best) || (!way.keeps_racks && count_in(chosen, host.rack) > 0))) continue;
    const std::int64_t far = distance(host);
    if (far > least || (far == least && !is_emptier(host, *best))) continue;
    if (draft.is_on(host) || has(chosen, host) || (way.avoids_demoted && is_demoted(&host))) continue;
    if (way.is_ideal && far == 0) return &host;  // only its rack matters
    best = &host;
    least = far;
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

}  // namespace hayward::tools::replicas
