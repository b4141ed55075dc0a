// A silent leader is replaced in half a second (R26), and a leader that is only disturbed stays (R27).
#include <gtest/gtest.h>

#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

using Paused = QuorumWorld::Paused;
using Silence = QuorumWorld::Silence;

QuorumWorld::Options all_watch(std::uint64_t seed) {
  return {.seed = seed, .voters = seed % 3 == 0 ? 5 : 3, .dynamic = seed % 4 < 2, .fast_failover_up_to = 5};
}

std::int64_t ms_of(const std::expected<std::int64_t, std::string>& took) {
  if (!took) ADD_FAILURE() << took.error();
  return took.value_or(-1);
}

TEST(SilentLeader, IsReplacedInHalfASecond) {
  for (const std::uint64_t seed : Seeds::scaled(30)) {
    QuorumWorld world(all_watch(seed));
    for (const Silence silence : {Silence::frozen, Silence::cut_off, Silence::cannot_send, Silence::frozen}) {
      EXPECT_LE(ms_of(world.silence_the_leader(silence)), 500);
    }
  }
}

TEST(SilentLeader, HalfAnHourOfDisturbancesCausesNoElection) {
  for (const std::uint64_t seed : Seeds::scaled(10)) {
    QuorumWorld world(all_watch(seed));
    EXPECT_EQ(world.disturb(180'000), std::nullopt);
  }
}

TEST(SilentLeader, SuddenDisturbancesCauseNoElection) {
  for (const std::uint64_t seed : Seeds::scaled(20)) {
    QuorumWorld world(all_watch(seed));
    EXPECT_EQ(world.disturb(1000), std::nullopt);
  }
}

TEST(SilentLeader, TheFollowersOwnPausesAreNoEvidence) {
  QuorumWorld world(all_watch(1));
  ASSERT_EQ(world.settle(500), std::nullopt);
  for (int round = 0; round < 200; ++round) ASSERT_EQ(world.pause_without_election(Paused::all, 1000), std::nullopt);
  EXPECT_LE(ms_of(world.silence_the_leader(Silence::frozen)), 500);
}

TEST(SilentLeader, TheLimitGrowsWithTheDelaysAndShrinksAgain) {
  QuorumWorld world(all_watch(2));
  ASSERT_EQ(world.settle(500), std::nullopt);
  for (const std::int64_t pause_ms : {230, 250, 280, 340, 450, 600}) {
    ASSERT_EQ(world.pause_without_election(Paused::leader, pause_ms), std::nullopt) << pause_ms;
  }
  ASSERT_EQ(world.settle(60'000), std::nullopt);
  EXPECT_LE(ms_of(world.silence_the_leader(Silence::frozen)), 500);
}

TEST(SilentLeader, LeadersThatAreSlowAtFirstAreNotReplacedForEver) {
  for (const std::uint64_t seed : Seeds::scaled(6)) {
    QuorumWorld world(all_watch(seed));
    EXPECT_EQ(world.stall_each_new_leader(800), std::nullopt);
  }
}

// The third voter is either the leader, which has not agreed to be watched, or a follower that is needed for a
// majority.
TEST(SilentLeader, AVoterWithoutProbesKeepsItsTimeout) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    QuorumWorld world({.seed = seed, .fast_failover_up_to = 2});
    const std::int64_t took_ms = ms_of(world.silence_the_leader(Silence::frozen));
    EXPECT_GT(took_ms, 1500);
    EXPECT_LT(took_ms, 3000);
  }
}

TEST(SilentLeader, ALargerFetchTimeoutIsObeyed) {
  QuorumWorld world({.fast_failover_up_to = 3, .fetch_timeout_ms = 5000});
  EXPECT_GT(ms_of(world.silence_the_leader(Silence::frozen)), 4500);
}

TEST(SilentLeader, AMinorityOrADiskCannotMakeALeaderSilent) {
  for (const std::uint64_t seed : Seeds::up_to(3)) {
    EXPECT_EQ(QuorumWorld(all_watch(seed)).isolate_a_follower(static_cast<std::int64_t>(seed) * 900), std::nullopt);
    EXPECT_EQ(QuorumWorld(all_watch(seed)).hang_the_leaders_disk(0), std::nullopt);
    EXPECT_EQ(QuorumWorld(all_watch(seed)).run_with_slow_disks(3, 1000), std::nullopt);
    EXPECT_EQ(QuorumWorld(all_watch(seed)).transfer_leadership(), std::nullopt);
  }
}

// The follower that writes misses the leader later, and refuses the first pre-vote of the only node that can win.
TEST(KilledLeader, AFollowerThatWritesDoesNotCostAnElectionTimeout) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    QuorumWorld world({.seed = seed, .fast_failover_up_to = 3});
    EXPECT_LT(ms_of(world.kill_the_leader_while_a_follower_writes()), 500);
  }
}

}  // namespace
}  // namespace hayward::sim
