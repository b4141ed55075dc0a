// Places partitions in random clusters with uneven and partly configured racks, fenced brokers and marks. The clusters
// are small, so each placement is compared with all other sets of brokers.
#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <functional>
#include <map>

#include "engine/core/control/partitions/replica_placer.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

// Bit i stands for broker i.
using BrokerBits = std::uint32_t;

struct UntidyCluster {
  explicit UntidyCluster(std::uint64_t seed) {
    Prng prng(seed);
    const std::uint64_t names = 1 + prng.below(4), brokers = 2 + prng.below(7);
    for (std::int32_t id = 0; racks.size() < brokers; ++id) {
      racks.push_back(prng.below(names));
      all |= 1U << id;
      if (prng.chance(1, 4)) fenced |= 1U << id;
      if (prng.chance(1, 3)) draining |= 1U << id;
      if (prng.chance(1, 3)) demoted |= 1U << id;
      const auto rack = racks.back() == 0 ? std::nullopt : std::optional(std::to_string(racks.back()));
      cluster.add_broker({.id = id, .rack = rack, .fenced = (fenced >> id & 1U) != 0});
    }
    factor = static_cast<std::int32_t>(1 + prng.below(std::min<std::uint64_t>(brokers + 1, 5)));
  }
  auto place() {
    return cluster.run(
        [&](const HandlerContext& context, RecordList&) { return ReplicaPlacer(context).place(24, factor); });
  }
  void mark(std::string_view kind, BrokerBits brokers) {
    for (std::int32_t id = 0; id < std::ssize(racks); ++id)
      if ((brokers >> id & 1U) != 0) cluster.set_config(4, "", mark_name(kind, NodeId{id}), "true");
  }
  // The numbers of replicas in the racks, in descending order. Of two such lists, the lesser is the better spread.
  std::vector<int> spread(BrokerBits brokers) const {
    std::vector<int> counts(4);
    for (std::size_t id = 0; id < racks.size(); ++id) counts[racks[id]] += static_cast<int>(brokers >> id & 1U);
    std::ranges::sort(counts, std::greater());
    return counts;
  }
  // A set with a better spread than `chosen` that needs no more draining or fenced brokers, or 0.
  BrokerBits better_than(BrokerBits chosen) const {
    const bool needs_draining = std::popcount(all & ~fenced & ~draining) < factor;
    for (BrokerBits other = 1; other <= all; ++other) {
      if (std::popcount(other) != factor || (other & ~fenced) == 0 || spread(other) >= spread(chosen)) continue;
      const auto has_no_more = [&](BrokerBits of) { return std::popcount(other & of) <= std::popcount(chosen & of); };
      if ((other & draining) == 0) return other;
      if (needs_draining && has_no_more(draining) && has_no_more(fenced) && has_no_more(draining & fenced))
        return other;
    }
    return 0;
  }
  static BrokerBits bits_of(std::span<const NodeId> brokers) {
    BrokerBits bits = 0;
    for (const NodeId broker : brokers) bits |= 1U << broker.value;
    return bits;
  }

  TestCluster cluster{{.brokers = 0}};
  std::vector<std::uint64_t> racks;  // by broker; 0: it has no rack
  BrokerBits all = 0;
  BrokerBits fenced = 0;
  BrokerBits draining = 0;
  BrokerBits demoted = 0;
  std::int32_t factor = 0;
};

constexpr std::uint64_t untidy_clusters = 2000;

TEST(UntidyPlacement, MarksNeverMakeItFailOrSpreadReplicasWorseThanNeeded) {
  for (std::uint64_t seed = 0; seed < untidy_clusters; ++seed) {
    SCOPED_TRACE(seed);
    UntidyCluster untidy(seed);
    const bool is_possible = untidy.place().has_value();
    untidy.mark(drain_mark, untidy.draining);
    untidy.mark(demote_mark, untidy.demoted);
    const auto placed = untidy.place();
    ASSERT_EQ(placed.has_value(), is_possible);
    if (!placed) continue;
    std::map<BrokerBits, int> sets;
    for (const auto& replicas : *placed) ++sets[UntidyCluster::bits_of(replicas)];
    for (const auto& [chosen, times] : sets) {
      ASSERT_EQ(std::popcount(chosen), untidy.factor);
      ASSERT_EQ(untidy.better_than(chosen), 0u) << "instead of " << chosen;
    }
  }
}

TEST(UntidyPlacement, DemotedBrokersComeLastAndChangeNoSpread) {
  for (std::uint64_t seed = 0; seed < untidy_clusters; ++seed) {
    SCOPED_TRACE(seed);
    UntidyCluster untidy(seed);
    untidy.mark(drain_mark, untidy.draining);
    const auto before = untidy.place();
    if (!before) continue;
    untidy.mark(demote_mark, untidy.demoted);
    const auto is_demoted = [&](NodeId broker) { return (untidy.demoted >> broker.value & 1U) != 0; };
    const BrokerBits can_lead = untidy.all & ~untidy.fenced & ~untidy.demoted;
    std::map<NodeId, int> leads;
    const auto placed = untidy.place();
    for (const auto& replicas : placed.value()) {
      const BrokerBits chosen = UntidyCluster::bits_of(replicas);
      ASSERT_EQ(untidy.spread(chosen), untidy.spread(UntidyCluster::bits_of(before->front())));
      ASSERT_TRUE(untidy.cluster.image.cluster().is_active(replicas[0]));
      ASSERT_FALSE(is_demoted(replicas[0]) && (can_lead & (chosen | ~untidy.draining)) != 0);
      ASSERT_TRUE(std::ranges::is_sorted(std::span(replicas).subspan(1), {}, is_demoted));
      ++leads[replicas[0]];
    }
    for (const auto& [broker, count] : leads) ASSERT_NEAR(count, 24.0 / static_cast<double>(leads.size()), 0.99);
  }
}

}  // namespace
}  // namespace hayward::core
