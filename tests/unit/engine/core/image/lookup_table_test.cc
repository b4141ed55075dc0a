// Compares LookupTable and TopicCollisions with plain containers under random changes, and counts comparisons.
#include "engine/core/image/lookup_table.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "engine/base/prng.h"
#include "engine/core/image/topic_collisions.h"

namespace hayward::core {
namespace {

// A key whose hash the test chooses, and that counts how often it is compared.
struct ChosenKey {
  std::uint64_t number = 0;
  std::uint64_t hash = 0;
  static inline std::size_t comparisons = 0;
  friend bool operator==(const ChosenKey& a, const ChosenKey& b) { return ++comparisons, a.number == b.number; }
};
struct Keyed {
  ChosenKey key;
};

}  // namespace
}  // namespace hayward::core

template <>
struct std::hash<hayward::core::ChosenKey> {
  std::size_t operator()(const hayward::core::ChosenKey& key) const { return key.hash; }
};

namespace hayward::core {
namespace {

using KeyedTable = LookupTable<ChosenKey, const Keyed, &Keyed::key>;

TEST(LookupTable, BehavesLikeASetAlsoIfHashesAreEqual) {
  for (const std::uint64_t hashes : {1U, 7U, 300U, 100'000U}) {
    Prng prng(hashes);
    std::vector<Keyed> all(400);
    // Multiples of 128 share one part of the table, so that it grows and its runs wrap around.
    for (std::uint64_t i = 0; i < all.size(); ++i) all[i].key = {i, 128 * prng.below(hashes)};
    std::vector<bool> present(all.size());
    KeyedTable table;
    for (int step = 0; step < 5000; ++step) {
      const std::size_t changed = prng.below(all.size());
      if (present[changed]) table.erase(&all[changed]);
      else table.insert(&all[changed]);
      present[changed] = !present[changed];
      for (const std::size_t asked : {changed, prng.below(all.size()), prng.below(all.size())})
        ASSERT_EQ(table.find(all[asked].key), present[asked] ? &all[asked] : nullptr) << hashes << " " << step;
    }
  }
}

TEST(LookupTable, ALookupReadsOnlyTheObjectThatItFinds) {
  for (const std::uint64_t size : {1000U, 100'000U}) {
    std::vector<Keyed> all(size);
    KeyedTable table;
    ChosenKey::comparisons = 0;
    for (std::uint64_t i = 0; i < size; ++i) {
      all[i].key = {i, i};
      ASSERT_EQ(table.find(all[i].key), nullptr);
      table.insert(&all[i]);
    }
    EXPECT_EQ(ChosenKey::comparisons, 0U);
    for (const Keyed& each : all) ASSERT_EQ(table.find(each.key), &each);
    EXPECT_EQ(ChosenKey::comparisons, size);
    EXPECT_LE(table.heap_bytes() / size, 48U);
  }
}

TEST(LookupTable, ChosenHashesFormNoLongRun) {
  // These hashes have equal low and high bits, either as they are or after a multiplication with the table's factor.
  constexpr std::uint64_t inverse_of_factor = 0xF1DE83E19937733DULL;
  static_assert(inverse_of_factor * 0x9E3779B97F4A7C15ULL == 1);
  for (const std::uint64_t step : {std::uint64_t{128}, 128 * inverse_of_factor}) {
    for (const std::uint64_t size : {2500U, 40'000U}) {
      std::vector<Keyed> all(size);
      KeyedTable table;
      for (std::uint64_t i = 0; i < size; ++i) {
        all[i].key = {i, i * step};
        table.insert(&all[i]);
      }
      EXPECT_LT(table.longest_run(), 500U) << step << " " << size;
    }
  }
}

TEST(TopicCollisions, FindsTheLowestNameWithTheSameMetricName) {
  Prng prng(1);
  std::map<std::string, Topic> topics;
  TopicCollisions collisions;
  const auto random_name = [&] {
    std::string name(3, ' ');
    for (char& letter : name) letter = "a._"[prng.below(3)];
    return name;
  };
  const auto metric_name = [](std::string name) {
    std::ranges::replace(name, '.', '_');
    return name;
  };
  for (int step = 0; step < 3000; ++step) {
    const auto [at, is_new] = topics.try_emplace(random_name());
    at->second.name = at->first;
    if (is_new) {
      collisions.add(at->second);
    } else {
      collisions.remove(at->second);
      topics.erase(at);
    }
    const std::string asked = random_name();
    const auto lowest = std::ranges::find_if(
        topics, [&](const auto& topic) { return asked != "aaa" && metric_name(topic.first) == metric_name(asked); });
    const std::string* found = collisions.find(asked);
    ASSERT_EQ(found == nullptr ? "" : *found, lowest == topics.end() ? "" : lowest->first) << asked;
  }
}

}  // namespace
}  // namespace hayward::core
