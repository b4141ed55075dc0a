// Compares SortedBlocks with a std::set, and counts the work of its operations.
#include "engine/core/image/sorted_blocks.h"

#include <gtest/gtest.h>

#include <bit>
#include <cstdint>
#include <memory>
#include <set>

#include "engine/base/prng.h"

namespace hayward::core {
namespace {

TEST(SortedBlocks, BehavesLikeASetWhileItGrowsAndShrinks) {
  using Number = std::unique_ptr<std::uint64_t>;
  SortedBlocks<Number> blocks;
  std::set<std::uint64_t> model;
  const auto lower_bound = [&](std::uint64_t wanted) {
    return blocks.partition_point([wanted](const Number& item) { return *item < wanted; });
  };
  Prng prng(1);
  for (std::uint64_t step = 0; step < 5000; ++step) {
    const std::uint64_t number = step < 300 ? 3 * step : prng.below(3000);
    const auto at = lower_bound(number);
    if (model.insert(number).second) {
      blocks.insert(at, std::make_unique<std::uint64_t>(number));
    } else {
      ASSERT_EQ(*at, number);
      blocks.erase(at);
      model.erase(number);
    }
    ASSERT_EQ(blocks.size(), model.size());
    ASSERT_TRUE(step % 50 != 0 || std::ranges::equal(blocks, model)) << "step " << step;
  }
  while (!model.empty()) {
    const auto victim = model.lower_bound(prng.below(*model.rbegin() + 1));
    ASSERT_EQ(*lower_bound(*victim), *victim);
    blocks.erase(lower_bound(*victim));
    model.erase(victim);
  }
  EXPECT_TRUE(blocks.empty());
  EXPECT_EQ(blocks.begin(), blocks.end());
}

// An item that counts how often it is assigned.
struct MovedNumber {
  MovedNumber() = default;
  MovedNumber(std::uint64_t number, std::size_t& counter) : value(number), moves(&counter) {}
  MovedNumber(MovedNumber&&) = default;
  MovedNumber& operator=(MovedNumber&& other) noexcept {
    value = other.value;
    moves = other.moves;
    ++*moves;
    return *this;
  }
  const std::uint64_t& operator*() const { return value; }

  std::uint64_t value = 0;
  std::size_t* moves = nullptr;
};

TEST(SortedBlocks, AnInsertionComparesAndMovesFewItemsAtAnySize) {
  for (const std::size_t size : {1000U, 30'000U}) {
    std::size_t moves = 0;
    SortedBlocks<MovedNumber> blocks;
    for (std::uint64_t number = size; number > 0; --number) {  // the front is the worst place for an insertion
      std::size_t comparisons = 0;
      moves = 0;
      const auto at = blocks.partition_point([&](const MovedNumber& item) {
        ++comparisons;
        return *item < number;
      });
      blocks.insert(at, {number, moves});
      ASSERT_LE(comparisons, static_cast<std::size_t>(std::bit_width(size)) + 2);
      ASSERT_LE(moves, 128U);
    }
  }
}

}  // namespace
}  // namespace hayward::core
