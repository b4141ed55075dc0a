// Binary search for code that runs for each partition. The standard algorithms branch at each step, and the processor
// guesses half of these branches wrong. This search computes the next position instead.
#pragma once

#include <cstddef>
#include <span>

namespace hayward::core {

// The number of items for which `is_before` is true. They must come before all other items.
template <class T, class IsBefore>
std::size_t count_leading(std::span<const T> items, IsBefore is_before) {
  if (items.empty()) return 0;
  const T* at = items.data();  // a bounds check in each step would double the work
  for (std::size_t left = items.size(); left > 1; left -= left / 2)
    at += static_cast<std::size_t>(is_before(at[left / 2])) * (left / 2);
  return static_cast<std::size_t>(at - items.data()) + static_cast<std::size_t>(is_before(*at));
}

template <class T>
[[gnu::always_inline]] inline bool contains_sorted(std::span<const T> ascending, T wanted) {
  if (ascending.empty()) return false;
  const std::size_t at = count_leading(ascending, [wanted](T item) { return item < wanted; });
  return at < ascending.size() && ascending[at] == wanted;
}

}  // namespace hayward::core
