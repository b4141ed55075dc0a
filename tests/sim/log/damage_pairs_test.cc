// See damage_pairs.h. HAYWARD_SEEDS=n tries n logs.
#include "tests/sim/log/damage_pairs.h"

#include <gtest/gtest.h>

#include "tests/sim/seeds.h"
#ifdef HAYWARD_MUTANTS
#include "tests/mutants/mutant.h"
#endif

namespace hayward::sim {
namespace {

TEST(DamagePairs, WhatCanBeRecoveredIsRecovered) {
  std::uint64_t recovered = 0, refused = 0;
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    const DamagePairs pairs = try_damage_pairs(seed);
    EXPECT_EQ(pairs.violation, std::nullopt);
    recovered += pairs.recovered;
    refused += pairs.refused;
  }
  EXPECT_GT(recovered, 0u);
  EXPECT_GT(refused, 0u);
}

#ifdef HAYWARD_MUTANTS
TEST(DamagePairs, TheSimulationDetectsTheMutant) {
  active_mutant = Mutant::loses_log_behind_snapshot;
  std::optional<std::string> violation;
  for (std::uint64_t seed = 1; seed <= 10 && !violation; ++seed) violation = try_damage_pairs(seed).violation;
  active_mutant = Mutant::none;
  EXPECT_TRUE(violation.value_or("").starts_with("S10:")) << violation.value_or("no violation");
}
#endif

}  // namespace
}  // namespace hayward::sim
