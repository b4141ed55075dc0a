// How many seeds the tests of the simulators run.
#pragma once
#include <algorithm>
#include <cstdint>
#include <cstdlib>

namespace hayward::sim {

// The number in this environment variable, or `default_value`.
inline std::uint64_t from_environment(const char* name, std::uint64_t default_value) {
  const char* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : default_value;
}

inline bool is_long_form() { return from_environment("HAYWARD_LONG", 0) != 0; }

// With HAYWARD_SEEDS, there can be too few seeds for every kind of fault to occur.
inline bool has_chosen_seeds() { return from_environment("HAYWARD_SEEDS", 0) != 0; }

// Returns HAYWARD_SEEDS if it is set, otherwise `default_value`. With the address sanitizer, the default is divided by
// four, because simulations are then ten times slower, and the first seeds find most errors. The release build runs all
// seeds. The long form runs five times as many.
inline std::uint64_t seed_count(std::uint64_t default_value) {
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
  default_value = std::max<std::uint64_t>(default_value / 4, 1);
#endif
#endif
  return from_environment("HAYWARD_SEEDS", is_long_form() ? 5 * default_value : default_value);
}

}  // namespace hayward::sim
