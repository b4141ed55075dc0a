// Simulates quorums of 1 to 5 controllers with random faults. After every event an oracle checks the invariants of raft
// and of the controller. After the faults have ended, the quorum must recover. HAYWARD_SEED=n runs only this seed,
// HAYWARD_SEEDS=n runs the seeds 1 to n, and HAYWARD_TRACE=1 prints all events.
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

QuorumWorld::Options options_of(std::uint64_t seed) {
  constexpr int sizes[] = {3, 3, 5, 3, 2, 3, 4, 5, 1, 3};
  QuorumWorld::Options options;
  options.seed = seed;
  options.voters = sizes[seed % std::size(sizes)];
  options.dynamic = seed / 10 % 2 == 1;
  options.changing = options.dynamic && seed % 2 == 0;
  if (seed % 3 == 0) options.snapshot_bytes = 5000;
  // Java's controllers have no fast failover, and operators can turn it off.
  if (seed % 7 == 0) options.fast_failover_up_to = 3;
  if (seed % 7 >= 5) options.fast_failover_up_to = 0;
  return options;
}

// The drills must also succeed without fast failover, so every fifth seed turns it off.
QuorumWorld::Options options_of_drill(std::uint64_t seed, int voters) {
  QuorumWorld::Options options{.seed = seed, .voters = voters, .dynamic = seed % 4 < 2};
  if (seed % 5 == 0) options.fast_failover_up_to = 0;
  return options;
}

TEST(QuorumSim, InvariantsHoldOverManySeeds) {  // cases.md rows 65, P1, P3, P4, P5, P11 and P12
  const Seeds seeds = Seeds::scaled(440);
  QuorumCounters all;
  for (const std::uint64_t seed : seeds) {
    QuorumWorld world(options_of(seed));
    const auto violation = world.run();
    ASSERT_FALSE(violation.has_value()) << *violation;
    all.add(world.counters());
  }
  if (!seeds.are_enough()) return;
  for (const std::uint64_t count :
       {all.crashes,        all.pauses,       all.partitions,     all.one_way,       all.bad_networks,
        all.slow_disks,     all.stops,        all.elections,      all.truncations,   all.refused_dials,
        all.timeouts,       all.duplicates,   all.resets,         all.drops,         all.acknowledged,
        all.refused_writes, all.voters_added, all.voters_removed, all.hanging_disks, all.transfers}) {
    EXPECT_GT(count, 0u);
  }
  RecordProperty("events", static_cast<int>(all.events));
  RecordProperty("elections", static_cast<int>(all.elections));
  RecordProperty("truncations", static_cast<int>(all.truncations));
  RecordProperty("acknowledged", static_cast<int>(all.acknowledged));
}

std::int64_t percentile_99(std::vector<std::int64_t> values) {
  std::ranges::sort(values);
  return values[values.size() * 99 / 100];
}

// Makes the leader fail `times` times. Measures how long it takes each time until there is a new leader, and adds the
// results to `took_ms`.
void lose(std::uint64_t seed, int times, QuorumWorld::Loss loss, std::vector<std::int64_t>& took_ms) {
  QuorumWorld::Options options = options_of_drill(seed, seed % 2 == 0 ? 3 : 5);
  // These pauses test the fetch timeout. silence_test.cc has the pauses with fast failover.
  options.fast_failover_up_to = loss == QuorumWorld::Loss::pause ? 0 : options.voters;
  QuorumWorld world(options);
  const auto of_this = world.measure_failovers(times, loss);
  ASSERT_TRUE(of_this.has_value()) << of_this.error();
  took_ms.insert(took_ms.end(), of_this->begin(), of_this->end());
}

// cases.md row 73: if many elections had no winner, the 99th percentile of the time until there is a new leader would
// be above the limit. The election timeout is 1 s, the fetch timeout 2 s.
TEST(QuorumDrill, FiveHundredKilledLeadersAreReplacedInTime) {
  std::vector<std::int64_t> took_ms;
  const Seeds seeds = Seeds::up_to(25);
  for (const std::uint64_t seed : seeds) lose(seed, 20, QuorumWorld::Loss::kill, took_ms);
  ASSERT_EQ(took_ms.size(), 20 * seeds.size());
  if (!seeds.are_enough()) return;
  EXPECT_LT(percentile_99(took_ms), 1500) << "a leader that was killed early must not slow down later failovers";
  RecordProperty("p99_ms", static_cast<int>(percentile_99(took_ms)));
}

TEST(QuorumDrill, PausedLeadersAreReplacedInTime) {  // cases.md row 73
  std::vector<std::int64_t> took_ms;
  const Seeds seeds = Seeds::up_to(10);
  for (const std::uint64_t seed : seeds) lose(seed, 10, QuorumWorld::Loss::pause, took_ms);
  ASSERT_EQ(took_ms.size(), 10 * seeds.size());
  EXPECT_GT(std::ranges::min(took_ms), 1000) << "only a timeout can detect a paused leader";
  if (!seeds.are_enough()) return;
  EXPECT_LT(percentile_99(took_ms), 2000 + 2 * 1000);
}

// cases.md row 73: a follower that was isolated for five minutes has only asked for pre-votes, so its return does not
// disturb the quorum.
TEST(QuorumDrill, AFollowerThatReturnsDoesNotChangeTheEpoch) {
  for (const std::uint64_t seed : Seeds::scaled(10)) {
    QuorumWorld world(options_of_drill(seed, seed % 2 == 0 ? 3 : 5));
    const auto failure = world.isolate_a_follower(300'000);
    EXPECT_FALSE(failure.has_value()) << *failure;
  }
}

TEST(QuorumDrill, ALeaderWhoseDiskHangsHandsOverIfTheOthersAreAMajority) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    for (const auto& [voters, lost] : {std::pair{1, 0}, {2, 0}, {3, 0}, {3, 1}, {5, 1}, {5, 2}}) {
      QuorumWorld world(options_of_drill(seed, voters));
      EXPECT_EQ(world.hang_the_leaders_disk(lost), std::nullopt) << lost << " of " << voters;
    }
  }
}

TEST(QuorumDrill, AQuorumWithSlowDisksGetsALeaderAndKeepsIt) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    for (const auto& [voters, slow] : {std::pair{3, 3}, {3, 2}, {5, 5}, {5, 3}}) {
      QuorumWorld world(options_of_drill(seed, voters));
      EXPECT_EQ(world.run_with_slow_disks(slow, seed % 3 == 0 ? 500 : 1000), std::nullopt) << slow << " of " << voters;
    }
  }
}

// With these seeds, the voters begin their elections within one write of each other, which splits the vote.
TEST(QuorumDrill, VotersWithEquallySlowDisksDoNotSplitTheVoteForEver) {
  for (const std::uint64_t seed : Seeds::of({22, 26, 28})) {
    QuorumWorld world(options_of_drill(seed, 3));
    EXPECT_EQ(world.run_with_slow_disks(3, 1000), std::nullopt);
  }
}

TEST(QuorumDrill, ATransferElectsTheChosenVoterOrKeepsTheLeader) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    QuorumWorld world(options_of_drill(seed, seed % 2 == 0 ? 3 : 5));
    EXPECT_EQ(world.transfer_leadership(), std::nullopt);
  }
}

// In these runs, the chosen voter hears of the resignation before the others do.
TEST(QuorumDrill, ATransferElectsTheChosenVoterOfFiveIfTheOthersAreToldLate) {
  for (const std::uint64_t seed : Seeds::of({189ull, 529ull})) {
    QuorumWorld world(options_of_drill(seed, 5));
    EXPECT_EQ(world.transfer_leadership(), std::nullopt);
  }
}

// Seeds that have found bugs in the past.
TEST(QuorumSim, SeedsThatFailedInThePastSucceed) {
  for (const std::uint64_t seed : Seeds::of({
           54ull,  // R14: a removed leader was elected again before the removal was committed, and added itself again
       })) {
    QuorumWorld world(options_of(seed));
    const auto violation = world.run();
    EXPECT_FALSE(violation.has_value()) << *violation;
  }
}

TEST(QuorumSim, TheSameSeedGivesTheSameTrace) {
  const auto hash_of = [](std::uint64_t seed) {
    QuorumWorld world(options_of(seed));
    world.run();
    return world.trace_hash();
  };
  EXPECT_EQ(hash_of(3), hash_of(3));
  EXPECT_NE(hash_of(3), hash_of(5));
}

}  // namespace
}  // namespace hayward::sim
