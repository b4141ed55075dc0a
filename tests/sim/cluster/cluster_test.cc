// Simulates whole clusters with random faults. HAYWARD_SEEDS=n runs n random seeds.
#include <gtest/gtest.h>

#include <cstdio>
#include <random>
#include <string>
#include <tuple>

#include "tests/sim/cluster/abort_note.h"
#include "tests/sim/cluster/coverage.h"
#include "tests/sim/cluster/crashes/crash_world.h"
#include "tests/sim/cluster/crashes/disk_world.h"
#include "tests/sim/cluster/harmless/harmless_world.h"
#include "tests/sim/cluster/lost/lost_world.h"
#include "tests/sim/cluster/mutants.h"
#include "tests/sim/cluster/procedures/procedure_world.h"
#include "tests/sim/cluster/shrink.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

void run_seed(std::uint64_t seed, Tally& all) {
  note_seed(seed);
  ClusterWorld world(ClusterWorld::options_for_seed(seed));
  const auto violation = world.run();
  ASSERT_FALSE(violation.has_value()) << *violation << "\nTo see the story, run: hayward-sim --seed " << seed;
  for (const auto& [what, times] : world.tally()) all[what] += times;
}

TEST(Cluster, KeepsItsInvariantsWithAllKindsOfFaults) {
  Tally all;
  const std::uint64_t seeds = Seeds::scaled(seeds_of_a_long_run).size();
  std::uint64_t done = 0;
  const auto must_continue = [&] {  // a long run tries more seeds if a rare fault has not occurred yet
    return done < seeds || (seeds >= seeds_of_a_long_run && done < 4 * seeds && !never_reached(all).empty());
  };
  for (std::uint64_t seed = only_seed().value_or(1); must_continue() && !HasFatalFailure(); ++seed) {
    if (ClusterWorld::options_for_seed(seed).long_lived && !only_seed()) continue;
    const SeedTrace trace(seed);
    run_seed(seed, all);
    ++done;
  }
  if (seeds < seeds_of_a_long_run) return;
  EXPECT_EQ(never_reached(all), std::vector<std::string>{});
}

// The long form takes new random seeds in each run. Some seeds simulate long-lived clusters. The first of them has no
// Workload, which would take minutes with the sanitizers.
TEST(Cluster, KeepsItsInvariantsWithNewSeeds) {
  const std::uint64_t first = is_long_form() ? std::random_device{}() : 1011;
  Tally all;
  for (const std::uint64_t seed : Seeds::scaled(20, first)) ASSERT_NO_FATAL_FAILURE(run_seed(seed, all));
}

TEST(Cluster, NoRecordBreaksAProtectionOrARuleForTopics) {
  const Seeds seeds = Seeds::scaled(16);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    ClusterWorld world({.seed = seed, .work = Work::topic_rules});
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --topic-rules --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  for (const char* what : {"T1", "T2", "deletion of a protected topic", "older topic that is reassigned under a rule"})
    EXPECT_GT(all[what], 0u) << what;
}

TEST(Cluster, NoLivingBrokerIsFencedWhenOneShardStandsStill) {
  for (const std::uint64_t seed : Seeds::up_to(4)) {
    ClusterWorld world({.seed = seed, .often = Fault::pause_shard});
    EXPECT_EQ(world.run(), std::nullopt);
  }
}

TEST(Cluster, MarkedBrokersAreAvoidedWithAllKindsOfFaults) {
  const Seeds seeds = Seeds::scaled(24);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    ClusterWorld world(ClusterWorld::options_with_marks(seed));
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --marks --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  for (const char* what :
       {"M1", "M2", "M3", "M4", "M5", "draining broker that is needed", "demoted broker that must lead",
        "mark that an unregistration keeps", "cordon that an unregistration removes"})
    EXPECT_GT(all[what], 0u) << what;
}

TEST(Cluster, NoBrokerOfACombinedNodeLoadsItsPartitionsFromOutdatedMetadata) {
  const Seeds seeds = Seeds::scaled(20);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    ClusterWorld world(ClusterWorld::options_with_combined_nodes(seed));
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --combined --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  EXPECT_EQ(combined_cases_that_never_occurred(all), std::vector<std::string>{});
}

TEST(Cluster, TheSameSeedGivesTheSameTrace) {
  const auto trace_of = [](std::uint64_t seed) {
    ClusterWorld world({.seed = seed, .work = Work::everything});
    world.run();
    return world.trace_hash();
  };
  EXPECT_EQ(trace_of(3), trace_of(3));
  EXPECT_NE(trace_of(3), trace_of(4));
}

TEST(Harmless, EventsCauseNoFenceNoElectionAndNoAlarm) {
  const Seeds seeds = Seeds::scaled(80);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    HarmlessWorld world({.seed = seed});
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --harmless --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  EXPECT_EQ(mishaps_that_never_occurred(all), std::vector<std::string>{});
}

TEST(Harmless, TheSameSeedGivesTheSameRun) {
  const auto run = [](std::uint64_t seed) {
    HarmlessWorld world({.seed = seed});
    world.run();
    return std::tuple(world.events(), world.simulated_ns(), world.tally());
  };
  const auto first = run(3);
  EXPECT_EQ(run(3), first);
  EXPECT_NE(run(4), first);
}

TEST(LostDisks, TheAlarmComesAndTheBrokersKeepTheirCopies) {
  const Seeds seeds = Seeds::scaled(60);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    LostWorld world({.seed = seed});
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --lost-disks --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  EXPECT_EQ(cases_that_never_occurred(all), std::vector<std::string>{});
}

TEST(Procedures, OfTheManualEndWithAHealthyQuorum) {
  const Seeds seeds = Seeds::scaled(60);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    ProcedureWorld world({.seed = seed});
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --procedures --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  EXPECT_EQ(procedures_that_never_occurred(all), std::vector<std::string>{});
}

TEST(Crashes, AreFencedEarlyUnlessThereIsAnObstacleAndRollsFenceNobody) {
  constexpr std::uint64_t seeds_for_all_cases = 60;
  const Seeds seeds = Seeds::scaled(seeds_for_all_cases);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    CrashWorld world({.seed = seed});
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --crashes --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (seeds.size() < seeds_for_all_cases) return;
  EXPECT_EQ(crash_cases_that_never_occurred(all), std::vector<std::string>{});
}

TEST(BrokerDisks, AnEmptyReplicaDoesNotLeadWhileAnotherHasTheRecords) {
  const Seeds seeds = Seeds::scaled(100);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    DiskWorld world({.seed = seed});
    ASSERT_EQ(world.run(), std::nullopt) << "To see the story, run: hayward-sim --broker-disks --seed " << seed;
    for (const auto& [what, times] : world.tally()) all[what] += times;
  }
  if (!seeds.are_enough()) return;
  EXPECT_EQ(disk_cases_that_never_occurred(all), std::vector<std::string>{});
}

#ifdef HAYWARD_MUTANTS
class Mutants : public testing::TestWithParam<KnownMutant> {};

// Each mutant (a deliberate bug) runs in a separate process, because an assertion may fail, which ends the process. If
// the known seed does not detect the mutant, the next seeds are tried, because any change of the code can change what
// happens in a simulation.
TEST_P(Mutants, TheSimulationDetectsTheMutant) {
  constexpr std::uint64_t max_seeds = 200;
  const auto run = [] {
    active_mutant = GetParam().mutant;
    for (std::uint64_t i = 0; i < max_seeds; ++i) {
      const std::uint64_t seed = GetParam().seed + i;
      const auto violation = GetParam().needs_harmless_world()    ? HarmlessWorld({.seed = seed}).run()
                             : GetParam().needs_crash_world()     ? CrashWorld({.seed = seed}).run()
                             : GetParam().needs_disk_world()      ? DiskWorld({.seed = seed}).run()
                             : GetParam().needs_lost_world()      ? LostWorld({.seed = seed}).run()
                             : GetParam().needs_procedure_world() ? ProcedureWorld({.seed = seed}).run()
                                                                  : ClusterWorld(GetParam().options(seed)).run();
      if (!violation || !violation->contains(std::string(GetParam().found_by) + ":")) continue;
      std::fprintf(stderr, "seed %d: %s", static_cast<int>(seed), violation->c_str());
      std::_Exit(1);
    }
    std::_Exit(0);
  };
  EXPECT_EXIT(run(), [](int status) { return status != 0; }, std::string(GetParam().found_by) + ":");
}

INSTANTIATE_TEST_SUITE_P(All, Mutants, testing::ValuesIn(known_mutants),
                         [](const auto& tested) { return std::string(tested.param.name); });
#endif

}  // namespace
}  // namespace hayward::sim
