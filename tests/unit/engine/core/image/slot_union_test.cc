// Compares SlotUnion with the union of std::sets.
#include "engine/core/image/slot_union.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "engine/base/prng.h"

namespace hayward::core {
namespace {

TEST(SlotUnion, VisitsEachMemberOnceInAscendingOrder) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Prng prng(seed);
    // Dense and sparse sets, at both ends of the range of slots.
    const std::uint64_t width = std::uint64_t{1} << (4 + prng.below(29));
    const std::uint64_t lowest = prng.chance(1, 2) ? 0 : (std::uint64_t{1} << 32) - width;
    const auto random_slot = [&] { return static_cast<std::uint32_t>(lowest + prng.below(width)); };
    std::vector<SlotSet> sets(prng.below(6));
    std::set<std::uint32_t> all;
    for (SlotSet& set : sets) {
      for (std::uint64_t left = prng.below(500); left > 0; --left) set.insert(*all.insert(random_slot()).first);
    }
    const std::uint32_t from = prng.chance(1, 2) ? 0 : random_slot();
    SlotUnion slots;
    for (const SlotSet& set : sets) slots.add(set, from);
    std::vector<std::uint32_t> walked;
    while (const auto slot = slots.next()) walked.push_back(*slot);
    ASSERT_EQ(walked, std::vector<std::uint32_t>(all.lower_bound(from), all.end())) << seed;
    EXPECT_EQ(slots.next(), std::nullopt);
  }
}

}  // namespace
}  // namespace hayward::core
