// See shares.h.
#include "tools/commands/replicas/plan/shares.h"

#include <algorithm>
#include <map>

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

}  // namespace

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

}  // namespace hayward::tools::replicas
