// A silent leader is replaced in half a second (R26), and a leader that is only disturbed stays (R27).
#include <gtest/gtest.h>

#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

QuorumWorld::Options all_watch(std::uint64_t seed) {
  return {.seed = seed, .voters = seed % 3 == 0 ? 5 : 3, .dynamic = seed % 4 < 2, .fast_failover_up_to = 5};
}

// Waits for a healthy quorum, which must then keep its leader for at least this time.
void settle(QuorumWorld& quorum, std::int64_t for_ms) {
  quorum.wait_until_healthy();
  quorum.keep_leader(for_ms + quorum.pick(0, 200));
}

enum class Silence : std::uint8_t { frozen, cut_off, cannot_send };

// Returns the ms until another controller is active.
std::int64_t silence_the_leader(QuorumWorld& quorum, Silence silence) {
  settle(quorum, 2200);
  Machine& lost = quorum.leader();
  if (quorum.coin()) {  // only some followers get the last write
    quorum.block(lost, quorum.any_machine());
    quorum.client().write();
    quorum.keep_leader(2);
  }
  if (silence == Silence::frozen) quorum.pause(lost, 60'000);
  if (silence == Silence::cut_off) quorum.isolate(lost);
  if (silence == Silence::cannot_send) {
    for (const Machine* follower : quorum.all_but(lost)) quorum.block(lost, *follower);
  }
  const std::int64_t took_ms = quorum.wait_for_successor(view_of(lost));
  quorum.pause(lost, 0);
  quorum.unblock_all();
  return took_ms;
}

bool leader_survives_pause(QuorumWorld& quorum, const std::vector<Machine*>& paused, std::int64_t for_ms) {
  // The followers run first, so they see how much time has passed before they see a response.
  for (Machine* each : paused) quorum.pause(*each, for_ms + (each == &quorum.leader() ? 5 : 0));
  return quorum.leader_stays(for_ms + quorum.pick(200, 400));
}

// R27: pauses of 100 ms, busy cores, up to 50 ms for each packet and syncs of 300 ms. The leader must stay.
void disturb(QuorumWorld& quorum, std::int64_t for_ms) {
  settle(quorum, 500);
  for (const std::int64_t end_ns = quorum.simulated_ns() + for_ms * ms; quorum.simulated_ns() < end_ns;) {
    quorum.network().max_latency_ns = (quorum.pick(0, 3) > 0 ? 50 : 1) * ms;
    for (Machine* each : quorum.all()) quorum.set_sync_time(*each, quorum.coin() ? 300 : 1, 300);
    const std::vector<Machine*> choices[] = {{&quorum.leader()}, {&quorum.any_machine()}, quorum.all()};
    ASSERT_TRUE(leader_survives_pause(quorum, choices[quorum.pick(0, 2)], 100)) << "R27";
    for (auto turns = quorum.pick(1, 100); turns > 0; --turns) {  // on busy cores, a process waits for its turn
      Machine& waiting = quorum.any_machine();
      quorum.pause(waiting, quorum.pick(1, 30));
      quorum.keep_leader(quorum.pick(31, 100));
    }
  }
}

TEST(SilentLeader, IsReplacedInHalfASecond) {
  for (const std::uint64_t seed : Seeds::scaled(30)) {
    QuorumWorld quorum(all_watch(seed));
    for (const Silence silence : {Silence::frozen, Silence::cut_off, Silence::cannot_send, Silence::frozen}) {
      EXPECT_LE(silence_the_leader(quorum, silence), 500);
    }
  }
}

TEST(SilentLeader, AKilledOneIsReplacedInATenthOfASecond) {
  for (const std::uint64_t seed : Seeds::scaled(30)) {
    QuorumWorld quorum(all_watch(seed));
    settle(quorum, 2200);
    quorum.pause_writes(1000);  // a process that dies with unread input resets that connection
    quorum.keep_leader(quorum.pick(100, 600));
    const core::NodeView lost = view_of(quorum.leader());
    quorum.crash(quorum.leader());
    EXPECT_LE(quorum.wait_for_successor(lost), 120);
  }
}

TEST(SilentLeader, HalfAnHourOfDisturbancesCausesNoElection) {
  for (const std::uint64_t seed : Seeds::scaled(10)) {
    QuorumWorld quorum(all_watch(seed));
    disturb(quorum, 180'000);
  }
}

TEST(SilentLeader, SuddenDisturbancesCauseNoElection) {
  for (const std::uint64_t seed : Seeds::scaled(20)) {
    QuorumWorld quorum(all_watch(seed));
    disturb(quorum, 1000);
  }
}

TEST(SilentLeader, TheFollowersOwnPausesAreNoEvidence) {
  QuorumWorld quorum(all_watch(1));
  settle(quorum, 500);
  for (int round = 0; round < 200; ++round) ASSERT_TRUE(leader_survives_pause(quorum, quorum.all(), 1000));
  EXPECT_LE(silence_the_leader(quorum, Silence::frozen), 500);
}

TEST(SilentLeader, TheLimitGrowsWithTheDelaysAndShrinksAgain) {
  QuorumWorld quorum(all_watch(2));
  settle(quorum, 500);
  for (const std::int64_t pause_ms : {230, 250, 280, 340, 450, 600}) {
    ASSERT_TRUE(leader_survives_pause(quorum, {&quorum.leader()}, pause_ms)) << pause_ms;
  }
  settle(quorum, 60'000);
  EXPECT_LE(silence_the_leader(quorum, Silence::frozen), 500);
}

TEST(SilentLeader, LeadersThatAreSlowAtFirstAreNotReplacedForEver) {
  for (const std::uint64_t seed : Seeds::scaled(6)) {
    QuorumWorld quorum(all_watch(seed));
    // Each leader pauses directly after its election. Each voter must have seen one such leader before one can stay.
    bool stays = false;
    for (int round = 0; round < 4 && !stays; ++round) {
      settle(quorum, 100);
      stays = leader_survives_pause(quorum, {&quorum.leader()}, 800);
    }
    ASSERT_TRUE(stays) << "R27: each new leader is replaced again";
    quorum.keep_leader(3000);
  }
}

// The third voter is either the leader, which has not agreed to be watched, or a follower that is needed for a
// majority.
TEST(SilentLeader, AVoterWithoutProbesKeepsItsTimeout) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    QuorumWorld quorum({.seed = seed, .fast_failover_up_to = 2});
    const std::int64_t took_ms = silence_the_leader(quorum, Silence::frozen);
    EXPECT_GT(took_ms, 1500);
    EXPECT_LT(took_ms, 3000);
  }
}

TEST(SilentLeader, ALargerFetchTimeoutIsObeyed) {
  QuorumWorld quorum({.fast_failover_up_to = 3, .fetch_timeout_ms = 5000});
  EXPECT_GT(silence_the_leader(quorum, Silence::frozen), 4500);
}

// The follower that writes misses the leader later, and refuses the first pre-vote of the only node that can win.
TEST(KilledLeader, AFollowerThatWritesDoesNotCostAnElectionTimeout) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    QuorumWorld quorum({.seed = seed, .fast_failover_up_to = 3});
    settle(quorum, 500);
    quorum.hang_disk(quorum.any_follower(), 130);
    for (int writes = 0; writes < 3; ++writes) {
      quorum.client().write();
      quorum.keep_leader(10);
    }
    const core::NodeView killed = view_of(quorum.leader());
    quorum.crash(quorum.leader());
    EXPECT_LT(quorum.wait_for_successor(killed), 500);
  }
}

}  // namespace
}  // namespace hayward::sim
