// Simulates brokers under faults with many seeds. Checks the lease invariants with an independent oracle, the image
// invariants after each event, and the health of the cluster after the faults have ended. HAYWARD_SEED=n runs only seed
// n, HAYWARD_SEEDS=n runs the seeds 1 to n, and HAYWARD_TRACE=1 prints the story.
#include "tests/sim/broker_life/broker_life.h"

#include <gtest/gtest.h>

#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

BrokerLife::Options options_of(std::uint64_t seed, std::uint16_t shards = 1) {
  BrokerLife::Options options;
  options.seed = seed;
  options.shards = shards;
  options.tell = is_traced();
  options.brokers = 1 + static_cast<int>(seed % 6);
  options.elr = seed % 2 == 0;
  if (seed % 4 == 1) {
    options.session_ms = 3000;
    options.heartbeat_ms = 500;
  }
  return options;
}

// Runs one simulation and adds its counts to `all`.
void simulate(const BrokerLife::Options& options, Tally& all) {
  BrokerLife life(options);
  const auto violation = life.run();
  ASSERT_FALSE(violation.has_value()) << *violation;
  for (const auto& [what, times] : life.tally()) all[what] += times;
}

class BrokerLifeTest : public ::testing::TestWithParam<std::uint16_t> {};

TEST_P(BrokerLifeTest, InvariantsHoldOverManySeeds) {  // cases.md rows 1, 4, P6, P7, P8, P9, P11 and P12
  const Seeds seeds = Seeds::scaled(60);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    ASSERT_NO_FATAL_FAILURE(simulate(options_of(seed, GetParam()), all));
  }
  if (!seeds.are_enough()) return;
  for (const char* what : {"pause", "crash", "slow disk", "busy controller", "silent broker", "killed broker",
                           "shutdown", "granted shutdown", "quick restart", "refused duplicate id", "expired lease",
                           "detected pause", "ignored heartbeat", "unknown epoch", "partition", "L10", "L11", "L13"})
    EXPECT_GT(all[what], 0u) << what;
  if (GetParam() == 1) return;
  EXPECT_GT(all["heartbeat at another shard"], 0u);
  EXPECT_GT(all["fetch that a shard answered"], 1000u);
  EXPECT_GT(all["pause of a shard"], 0u);
}

INSTANTIATE_TEST_SUITE_P(Shards, BrokerLifeTest, ::testing::Values(1, 2, 4),
                         [](const auto& shards) { return "Of" + std::to_string(shards.param); });

// Here a slice has only one to three partitions, so it takes several events to fence, drain or unfence most brokers.
TEST(BrokerLife, InvariantsHoldWhenAllWorkIsDoneInSlices) {
  const Seeds seeds = Seeds::scaled(20);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    BrokerLife::Options options = options_of(seed);
    options.partitions_per_slice = 1 + seed % 3;
    ASSERT_NO_FATAL_FAILURE(simulate(options, all));
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(all["fence in slices"], 20u);
  EXPECT_GT(all["granted shutdown"], 0u);
  EXPECT_GT(all["crash"], 0u);
}

// Brokers that lead thousands of partitions crash, shut down and come back.
// cases.md row 19.
TEST(BrokerLife, InvariantsHoldWithThousandsOfPartitionsPerBroker) {
  const Seeds seeds = Seeds::scaled(2);
  Tally all;
  for (const std::uint64_t seed : seeds) {
    BrokerLife::Options options = options_of(seed);
    options.brokers = 4;
    options.topic_partitions = 3000;
    options.partitions_per_slice = 100;
    options.events_between_checks = 97;
    ASSERT_NO_FATAL_FAILURE(simulate(options, all));
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(all["fence in slices"], 0u);
  EXPECT_GT(all["partition"], 3000u);
}

// A change of the simulator gives a seed another story, so a bug needs a unit test besides its seed.
TEST(BrokerLife, SeedsThatFailedInThePastSucceed) {
  Tally all;
  for (const std::uint64_t seed : Seeds::of({
           25ull,    // a heartbeat renewed a lease that was already reported as expired
           1309ull,  // after heartbeats with an old broker epoch, newer heartbeats did not renew the next lease
           385ull,   // C4: a broker was unfenced during its controlled shutdown
       })) {
    EXPECT_NO_FATAL_FAILURE(simulate(options_of(seed), all));
  }
}

TEST(BrokerLife, SeedsThatFailedInThePastSucceedOnSeveralShards) {
  Tally all;
  // L1: several heartbeats of a broker arrived before the controller was active. Only the heartbeat that was handled
  // first renewed the lease, although a newer heartbeat had arrived.
  for (const std::uint64_t seed : Seeds::of({289, 2943})) EXPECT_NO_FATAL_FAILURE(simulate(options_of(seed, 2), all));
  for (const std::uint64_t seed : Seeds::of({
           286ull,  // L1: a heartbeat waited while its owner shard was paused, but the pause did not extend its lease
           570ull,  // a bug of the oracle: it did not know that a heartbeat is ignored if a later one was handled first
           60ull,   // a bug of the oracle: it assumed that an older heartbeat cancels a later request for shutdown
       })) {
    EXPECT_NO_FATAL_FAILURE(simulate(options_of(seed, 4), all));
  }
  // The controller gives up a lease whose expiration is already on its way from the shard.
  EXPECT_NO_FATAL_FAILURE(simulate(options_of(282, 2), all));
  EXPECT_NO_FATAL_FAILURE(simulate(options_of(146, 4), all));
}

TEST(BrokerLife, TheSameSeedGivesTheSameTrace) {
  const auto hash_of = [](std::uint64_t seed, std::uint16_t shards = 1) {
    BrokerLife life(options_of(seed, shards));
    life.run();
    return life.trace_hash();
  };
  EXPECT_EQ(hash_of(5), hash_of(5));
  EXPECT_NE(hash_of(5), hash_of(11));
  EXPECT_EQ(hash_of(5, 4), hash_of(5, 4));
}

}  // namespace
}  // namespace hayward::sim
