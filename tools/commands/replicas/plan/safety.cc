// See safety.h.
#include "tools/commands/replicas/plan/safety.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "schemas/runtime/assert.h"

namespace hayward::tools::replicas {
namespace {

using Racks = std::vector<std::size_t>;  // one entry for each replica
using Counts = std::vector<std::int64_t>;

// The number of replicas in each rack that has one, the greatest first.
Counts counts_of(const Racks& racks) {
  Counts counts;
  for (auto at = racks.begin(); at != racks.end(); ++at) {
    if (std::find(racks.begin(), at, *at) == at) counts.push_back(std::count(at, racks.end(), *at));
  }
  std::ranges::sort(counts, std::greater{});
  return counts;
}

Counts counts_of(const Hosts& hosts) {
  Racks racks;
  for (const Host* host : hosts) racks.push_back(host->rack);
  return counts_of(racks);
}

bool survives_less(const Racks& before, const Racks& after, std::int64_t needed) {
  const Counts had = counts_of(before), has = counts_of(after);
  std::int64_t left_before = std::ssize(before), left_after = std::ssize(after);
  for (std::size_t lost = 0; lost < std::min(had.size(), has.size()); ++lost) {
    left_before -= had[lost];
    left_after -= has[lost];
    if (left_after < left_before) return true;
  }
  return std::ranges::any_of(before, [&](std::size_t rack) {
    return std::ssize(before) - std::ranges::count(before, rack) >= needed &&
           std::ssize(after) - std::ranges::count(after, rack) < needed;
  });
}

// `guess` is where the brokers without a rack are, or nullptr if they have a rack to themselves.
bool survives_less(const Hosts& before, const Hosts& after, const Host* guess, std::int64_t needed) {
  const auto racks_of = [guess](const Hosts& hosts) {
    Racks racks;
    for (const Host* host : hosts) racks.push_back(host->has_rack() || guess == nullptr ? host->rack : guess->rack);
    return racks;
  };
  return survives_less(racks_of(before), racks_of(after), needed);
}

Weakening compare(const Hosts& before, const Hosts& after, std::int64_t needed) {
  if (survives_less(before, after, nullptr, needed)) return Weakening::certain;
  if (std::ranges::all_of(before, &Host::has_rack) && std::ranges::all_of(after, &Host::has_rack))
    return Weakening::none;
  const auto is_bad_guess = [&](const Host* host) {
    return host->has_rack() && survives_less(before, after, host, needed);
  };
  return std::ranges::any_of(before, is_bad_guess) || std::ranges::any_of(after, is_bad_guess) ? Weakening::possible
                                                                                               : Weakening::none;
}

// A dead replica that is replaced protects nothing. It stands for the place that the partition should get back, unless
// its rack has no broker for that. So the repair after the loss of a rack's last broker needs no consent.
Hosts without_lost_replicas(const Layout& layout, Hosts hosts) {
  for (auto at = hosts.begin(); at != hosts.end();) {
    const Host& host = **at;
    const bool is_lost = !host.stays && host.broker->state == Broker::State::fenced &&
                         count_in(hosts, host.rack) > layout.staying_in(host.rack);
    at = is_lost ? hosts.erase(at) : at + 1;
  }
  return hosts;
}

// Nobody knows the rack of an unregistered broker.
Hosts only_registered(Hosts hosts) {
  std::erase_if(hosts, [](const Host* host) { return host->broker->state == Broker::State::unregistered; });
  return hosts;
}

std::int64_t needed_of(const Draft& draft, const Hosts& replicas) {
  return std::min<std::int64_t>(draft.topic->configs.min_insync_replicas, std::ssize(replicas));
}

Hosts only_in_sync(const Draft& draft, Hosts hosts) {
  std::erase_if(hosts, [&](const Host* host) { return !draft.is_in_sync(*host); });
  return hosts;
}

}  // namespace

Weakening weakening(const Layout& layout, const Draft& draft, const Hosts& before, const Hosts& after) {
  HAYWARD_ASSERT(after.size() >= before.size(), "fewer replicas are always weaker");
  const auto is_in_sync = [&](const Host* host) { return draft.is_in_sync(*host); };
  const bool all_are_in_sync = std::ranges::all_of(before, is_in_sync) && std::ranges::all_of(after, is_in_sync);
  const bool has_own_racks = count_racks(after) == after.size() && std::ranges::all_of(after, &Host::has_rack);
  if (all_are_in_sync && has_own_racks) return Weakening::none;
  const std::int64_t needed = needed_of(draft, before);
  if (all_are_in_sync) return compare(before, after, needed);
  return std::max(compare(without_lost_replicas(layout, only_registered(before)), after, needed),
                  compare(only_in_sync(draft, before), only_in_sync(draft, after), needed));
}

bool would_be_weaker_if_all_ran(const Draft& draft, const Hosts& after) {
  const auto is_fenced = [](const Host* host) { return host->broker->state == Broker::State::fenced; };
  return after.size() >= draft.replicas.size() && std::ranges::any_of(draft.replicas, is_fenced) &&
         compare(only_registered(draft.replicas), after, needed_of(draft, draft.replicas)) != Weakening::none;
}

bool loses_spare_replicas(const Draft& draft, const Hosts& after) {
  const std::int64_t needed = draft.topic->configs.min_insync_replicas;
  if (after.size() >= draft.replicas.size() || needed < 2) return false;
  const auto survives_any_rack = [needed](const Hosts& hosts) {
    return std::ssize(hosts) - counts_of(hosts).front() >= needed;
  };
  return std::ssize(after) == needed || (survives_any_rack(draft.replicas) && !survives_any_rack(after));
}

bool is_less_even(const Hosts& a, const Hosts& b) { return counts_of(a) > counts_of(b); }

bool is_surely_even(const Layout& layout, const Hosts& hosts) {
  if (count_racks(hosts) == hosts.size()) return true;
  if (std::ranges::any_of(hosts, [&](const Host* host) { return layout.brokers_in(host->rack) == 0; })) return false;
  const auto [least, most] =
      std::ranges::minmax(hosts, {}, [&](const Host* host) { return count_in(hosts, host->rack); });
  return count_racks(hosts) == layout.racks_in_use() && count_in(hosts, most->rack) - count_in(hosts, least->rack) <= 1;
}

}  // namespace hayward::tools::replicas
