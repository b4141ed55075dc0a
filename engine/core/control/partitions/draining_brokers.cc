// Decides which of the brokers that are being drained (marks.h) a placement can do without.
// Runs on shard 0.
//
// A replica on a draining broker costs one more copy later. A refused topic, or a partition that begins with too few
// replicas in sync, harms an application at once. So a draining broker is still used in three cases:
// 1. It is active, and a replica would otherwise go to a fenced broker of its rack.
// 2. It is active, and fewer active brokers than replicas would be left.
// 3. It is fenced, and fewer brokers than replicas would be left.
// The number of racks is no reason: if a whole rack is being drained, its replicas have to go to the others anyway.
#include <algorithm>
#include <utility>

#include "engine/core/control/partitions/replica_placer.h"
#include "engine/core/image/sorted_search.h"

namespace hayward::core {
namespace {

// The active or the inactive brokers of one rack.
struct Group {
  std::size_t used = 0;
  std::vector<NodeId> spared;

  Group(std::span<const NodeId> brokers, std::span<const NodeId> draining) {
    for (const NodeId broker : brokers) {
      if (contains_sorted(draining, broker)) spared.push_back(broker);
      else ++used;
    }
  }
  void use_one_more() {
    spared.pop_back();
    ++used;
  }
};

struct RackChoice {
  Group active;
  Group inactive;

  std::size_t used() const { return active.used + inactive.used; }
};

// The replicas of a partition take the racks in turn. Returns the most that one rack gets.
std::size_t replicas_per_rack(const std::vector<RackChoice>& racks, std::size_t replication_factor) {
  std::size_t passes = 0;
  for (std::size_t placed = 0; placed < replication_factor; ++passes) {
    const auto with_room = std::ranges::count_if(racks, [&](const RackChoice& rack) { return rack.used() > passes; });
    if (with_room == 0) break;
    placed += static_cast<std::size_t>(with_room);
  }
  return passes;
}

// Uses up to `missing` more brokers of `group`, each from the rack that has the fewest. Active brokers count first.
void fill_up(std::vector<RackChoice>& racks, Group RackChoice::* group, std::size_t missing) {
  const auto size_of = [&](const RackChoice& rack) {
    return std::pair(group == &RackChoice::active ? rack.active.used : 0, rack.used());
  };
  for (; missing > 0; --missing) {
    RackChoice* best = nullptr;
    for (RackChoice& rack : racks) {
      if (!(rack.*group).spared.empty() && (best == nullptr || size_of(rack) < size_of(*best))) best = &rack;
    }
    if (best == nullptr) return;
    (best->*group).use_one_more();
  }
}

}  // namespace

std::vector<NodeId> spared_brokers(const RackLayout& layout, std::span<const NodeId> draining,
                                   std::size_t replication_factor) {
  std::vector<RackChoice> racks;
  racks.reserve(layout.racks.size());
  for (const RackLayout::Rack& rack : layout.racks)
    racks.push_back({{rack.active, draining}, {rack.inactive, draining}});
  const auto missing = [&](const auto& count_of) {
    std::size_t count = 0;
    for (const RackChoice& rack : racks) count += count_of(rack);
    return replication_factor - std::min(count, replication_factor);
  };

  // This comes first, because the next step could find all missing brokers in a rack that already has the most.
  fill_up(racks, &RackChoice::active, missing([](const RackChoice& rack) { return rack.active.used; }));
  // The first replica is always on an active broker, so a partition with one replica never gets a fenced one.
  const std::size_t per_rack = replication_factor == 1 ? 0 : replicas_per_rack(racks, replication_factor);
  for (RackChoice& rack : racks) {
    const std::size_t wanted = std::min(per_rack, rack.used());
    while (rack.active.used < wanted && !rack.active.spared.empty()) rack.active.use_one_more();
  }
  fill_up(racks, &RackChoice::inactive, missing([](const RackChoice& rack) { return rack.used(); }));

  std::vector<NodeId> spared;
  for (const RackChoice& rack : racks) {
    spared.insert(spared.end(), rack.active.spared.begin(), rack.active.spared.end());
    spared.insert(spared.end(), rack.inactive.spared.begin(), rack.inactive.spared.end());
  }
  std::ranges::sort(spared);
  return spared;
}

}  // namespace hayward::core
