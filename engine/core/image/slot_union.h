// Walks through the slots that are in at least one of several sets, in ascending order and each slot once. A heap of
// the sets would take several hard to predict branches for each member. So this class marks the members of a window of
// slots in a bitmap, and then reads the bitmap.
// The sets must not change meanwhile. Runs on shard 0.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "engine/core/image/slot_set.h"

namespace hayward::core {

class SlotUnion {
 public:
  // Adds the members of `set` that are not below `from`. All sets must be added before the first call of next().
  void add(const SlotSet& set, std::uint32_t from) {
    if (const SlotSet::Iterator at = set.lower_bound(from); at != set.end()) rests_.push_back({at, set.end()});
  }

  // Returns nullopt after the last slot.
  std::optional<std::uint32_t> next() {
    while (word_ < words && window_[word_] == 0) ++word_;
    if (word_ == words && !fill_window()) return std::nullopt;
    const auto bit = static_cast<std::size_t>(std::countr_zero(window_[word_]));
    window_[word_] &= window_[word_] - 1;
    return first_ + static_cast<std::uint32_t>(64 * word_ + bit);
  }

 private:
  static constexpr std::size_t words = 8;
  struct Rest {
    SlotSet::Iterator at, end;
  };

  // The window begins at the lowest slot that is left, so its first bit is set.
  bool fill_window() {
    if (rests_.empty()) return false;
    first_ = UINT32_MAX;
    for (const Rest& rest : rests_) first_ = std::min(first_, *rest.at);
    for (Rest& rest : rests_) {
      for (; rest.at != rest.end && *rest.at - first_ < 64 * words; ++rest.at) {
        const std::uint32_t bit = *rest.at - first_;
        window_[bit / 64] |= std::uint64_t{1} << bit % 64;
      }
    }
    std::erase_if(rests_, [](const Rest& rest) { return rest.at == rest.end; });
    word_ = 0;
    return true;
  }

  std::vector<Rest> rests_;  // none is at its end
  std::array<std::uint64_t, words> window_{};
  std::uint32_t first_ = 0;  // the slot of the first bit
  std::size_t word_ = words;
};

}  // namespace hayward::core
