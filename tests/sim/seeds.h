// How many seeds the tests of the simulators run.
//   HAYWARD_SEED=n   runs only the seed n. Each failure names its seed in this form.
//   HAYWARD_SEEDS=n  runs n seeds.
//   HAYWARD_QUICK=1  runs fewer seeds, and HAYWARD_LONG=1 runs more.
#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <iterator>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/abort_note.h"

namespace hayward::sim {

// The number in this environment variable, or `default_value`.
inline std::uint64_t from_environment(const char* name, std::uint64_t default_value) {
  const char* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : default_value;
}

inline bool is_traced() { return from_environment("HAYWARD_TRACE", 0) != 0; }
inline bool is_long_form() { return from_environment("HAYWARD_LONG", 0) != 0; }
inline bool is_quick_form() { return from_environment("HAYWARD_QUICK", 0) != 0 && !is_long_form(); }

inline std::optional<std::uint64_t> only_seed() {
  const std::uint64_t seed = from_environment("HAYWARD_SEED", 0);
  return seed != 0 ? std::optional(seed) : std::nullopt;
}

// While this object exists, each failure of the test names the seed. So does an assertion that aborts the process.
class SeedTrace {
 public:
  explicit SeedTrace(std::uint64_t seed) : trace_(__FILE__, __LINE__, text_of(seed)) {
    note_on_abort("This was " + text_of(seed) + ".\n");
  }
  ~SeedTrace() { abort_note.clear(); }

 private:
  static std::string text_of(std::uint64_t seed) { return "HAYWARD_SEED=" + std::to_string(seed); }

  testing::ScopedTrace trace_;
};

// The seeds of one test. In `for (const std::uint64_t seed : seeds)`, the body runs with a SeedTrace.
class Seeds {
 public:
  // `count` seeds, beginning with `first`. With the address sanitizer, the count is divided by four, because
  // simulations are then ten times slower, and the first seeds find most errors. The release build runs all seeds. The
  // long form runs five times as many.
  static Seeds scaled(std::uint64_t count, std::uint64_t first = 1) {
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
    count = std::max<std::uint64_t>(count / 4, 1);
#endif
#endif
    return {consecutive(first, is_long_form() ? 5 * count : count), count};
  }
  // The seeds from 1 to `last`, also with a sanitizer and in the long form.
  static Seeds up_to(std::uint64_t last) { return {consecutive(1, last), last}; }
  // These seeds, in every form.
  static Seeds of(const std::vector<std::uint64_t>& seeds) { return {seeds, seeds.size()}; }

  std::uint64_t size() const { return seeds_.size(); }
  // False if fewer seeds run than usual. They can be too few for every kind of fault to occur.
  bool are_enough() const { return size() >= usual_count_; }

  class Iterator {
   public:
    explicit Iterator(std::span<const std::uint64_t> seeds) : rest_(seeds) { trace(); }
    std::uint64_t operator*() const { return rest_.front(); }
    bool operator==(std::default_sentinel_t) const { return rest_.empty(); }
    void operator++() {
      rest_ = rest_.subspan(1);
      trace();
    }

   private:
    void trace() {
      if (!rest_.empty()) trace_.emplace(rest_.front());
    }

    std::span<const std::uint64_t> rest_;
    std::optional<SeedTrace> trace_;
  };
  Iterator begin() const { return Iterator(seeds_); }
  std::default_sentinel_t end() const { return {}; }

 private:
  static constexpr std::uint64_t quick_divisor = 4;

  Seeds(std::vector<std::uint64_t> seeds, std::uint64_t usual_count)
      : seeds_(std::move(seeds)), usual_count_(usual_count) {
    if (const auto seed = only_seed()) seeds_.assign(1, *seed);
  }

  static std::vector<std::uint64_t> consecutive(std::uint64_t first, std::uint64_t count) {
    if (is_quick_form()) count = std::max<std::uint64_t>(count / quick_divisor, 1);
    std::vector<std::uint64_t> seeds(from_environment("HAYWARD_SEEDS", count));
    std::iota(seeds.begin(), seeds.end(), first);
    return seeds;
  }

  std::vector<std::uint64_t> seeds_;
  std::uint64_t usual_count_;
};

// The base of tests whose parameter is a seed.
class TestWithSeed : public testing::TestWithParam<std::uint64_t> {
 protected:
  const std::uint64_t seed = only_seed().value_or(GetParam());

 private:
  const SeedTrace trace_{seed};
};

}  // namespace hayward::sim
