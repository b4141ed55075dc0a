// Drills repeat one kind of fault in a quorum that has no other faults, and check how it recovers.
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/core/node/report.h"
#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

// The drills must also succeed without fast failover, so every fifth seed turns it off.
QuorumWorld::Options options_of_drill(std::uint64_t seed, int voters) {
  QuorumWorld::Options options{.seed = seed, .voters = voters, .dynamic = seed % 4 < 2};
  if (seed % 5 == 0) options.fast_failover_up_to = 0;
  return options;
}

QuorumWorld::Options three_or_five(std::uint64_t seed) { return options_of_drill(seed, seed % 2 == 0 ? 3 : 5); }

std::int64_t percentile_99(std::vector<std::int64_t> values) {
  std::ranges::sort(values);
  return values[values.size() * 99 / 100];
}

// --- a lost leader

// cases.md row 73: if many elections had no winner, the 99th percentile of the time until there is a new leader would
// be above the limit. The election timeout is 1 s, the fetch timeout 2 s.
TEST(QuorumDrill, FiveHundredKilledLeadersAreReplacedInTime) {
  std::vector<std::int64_t> took_ms;
  const Seeds seeds = Seeds::up_to(25);
  for (const std::uint64_t seed : seeds) {
    QuorumWorld::Options options = three_or_five(seed);
    options.fast_failover_up_to = options.voters;
    QuorumWorld quorum(options);
    for (int round = 0; round < 20; ++round) {
      quorum.wait_until_healthy();
      quorum.pass(quorum.pick(0, 500));
      Machine& killed = quorum.leader();
      quorum.crash(killed);
      quorum.start_after(killed, quorum.pick(100, 2000));
      took_ms.push_back(quorum.wait_for("a leader", 60'000, [&] { return quorum.active_controller() != nullptr; }));
    }
  }
  if (!seeds.are_enough()) return;
  EXPECT_LT(percentile_99(took_ms), 1500) << "a leader that was killed early must not slow down later failovers";
  RecordProperty("p99_ms", static_cast<int>(percentile_99(took_ms)));
}

// Brokers may still have the old address of a voter that has just restarted, so it should not become the leader.
TEST(QuorumDrill, AStoppingLeaderProposesTheVoterThatHasRunLongest) {
  for (const std::uint64_t seed : Seeds::up_to(20)) {
    QuorumWorld quorum(three_or_five(seed));
    quorum.wait_until_healthy();
    std::vector<Machine*> others = quorum.all_but(quorum.leader());
    std::ranges::rotate(others, others.begin() + quorum.pick(0, std::ssize(others) - 1));
    for (Machine* each : others) {
      quorum.restart(*each);
      quorum.keep_leader(1500);
      quorum.wait_until_healthy();
    }
    // The first leader sees the others start. Each later one has restarted itself, and knows the order only from its
    // log.
    others.push_back(&quorum.leader());
    for (std::size_t turn = 0; turn <= others.size(); ++turn) {
      Machine& leader = quorum.leader();
      const core::NodeView lost = view_of(leader);
      leader.stop();
      quorum.wait_for_successor(lost);
      ASSERT_EQ(quorum.leader().id(), others[turn % others.size()]->id());
      quorum.restart(leader);
      quorum.keep_leader(1500);
      quorum.wait_until_healthy();
    }
  }
}

// These pauses test the fetch timeout. silence_test.cc has the pauses with fast failover.
TEST(QuorumDrill, PausedLeadersAreReplacedInTime) {  // cases.md row 73
  std::vector<std::int64_t> took_ms;
  const Seeds seeds = Seeds::up_to(10);
  for (const std::uint64_t seed : seeds) {
    QuorumWorld::Options options = three_or_five(seed);
    options.fast_failover_up_to = 0;
    QuorumWorld quorum(options);
    for (int round = 0; round < 10; ++round) {
      quorum.wait_until_healthy();
      quorum.pass(quorum.pick(0, 500));
      Machine& paused = quorum.leader();
      quorum.pause(paused, quorum.pick(5000, 10'000));
      took_ms.push_back(quorum.wait_for_successor(view_of(paused)));
    }
  }
  EXPECT_GT(std::ranges::min(took_ms), 1000) << "only a timeout can detect a paused leader";
  if (!seeds.are_enough()) return;
  EXPECT_LT(percentile_99(took_ms), 2000 + 2 * 1000);
}

// --- an isolated follower

void isolate_a_follower(const QuorumWorld::Options& options, std::int64_t for_ms) {
  QuorumWorld quorum(options);
  quorum.wait_until_healthy();
  const Epoch epoch = view_of(quorum.leader()).epoch;
  const std::uint64_t written = quorum.client().acknowledged();

  quorum.isolate(quorum.any_follower());
  quorum.pass(for_ms);
  EXPECT_GE(quorum.client().acknowledged() - written, static_cast<std::uint64_t>(for_ms / 1000));

  quorum.unblock_all();
  quorum.wait_until_healthy();
  quorum.pass(10'000);
  EXPECT_TRUE(quorum.is_healthy());
  EXPECT_EQ(view_of(quorum.leader()).epoch.value, epoch.value);
}

// cases.md row 73: a follower that was isolated for five minutes has only asked for pre-votes, so its return does not
// disturb the quorum.
TEST(QuorumDrill, AFollowerThatReturnsDoesNotChangeTheEpoch) {
  for (const std::uint64_t seed : Seeds::scaled(10)) isolate_a_follower(three_or_five(seed), 300'000);
}

// --- a disk that hangs (R20)

void hang_the_leaders_disk(const QuorumWorld::Options& options, int lost_followers) {
  SCOPED_TRACE(testing::Message() << "R20, with " << lost_followers << " of " << options.voters << " voters down");
  QuorumWorld quorum(options);
  quorum.wait_until_healthy();
  Machine& hanging = quorum.leader();
  std::vector<Machine*> lost = quorum.all_but(hanging);
  lost.resize(static_cast<std::size_t>(lost_followers));
  for (Machine* follower : lost) {
    quorum.crash(*follower);
    quorum.start_after(*follower, 20'000);
  }
  if (options.seed % 2 == 0) quorum.pause_writes(6000);  // only no-op records show the fault

  quorum.hang_disk(hanging, 1900);  // too short to be a reason for an election
  quorum.keep_leader(quorum.pick(2500, 3000));

  quorum.hang_disk(hanging, 12'000);
  const bool others_are_majority = options.voters - 1 - lost_followers > options.voters / 2;
  if (others_are_majority) {
    quorum.wait_for_successor(view_of(hanging), options.fetch_timeout_ms * 3 / 2);
    quorum.wait_for_writes(10, 8000);
  }
  quorum.keep_leader(20'000);
  quorum.wait_until_healthy();
}

TEST(QuorumDrill, ALeaderWhoseDiskHangsHandsOverIfTheOthersAreAMajority) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    for (const auto& [voters, lost] : {std::pair{1, 0}, {2, 0}, {3, 0}, {3, 1}, {5, 1}, {5, 2}})
      hang_the_leaders_disk(options_of_drill(seed, voters), lost);
  }
}

// --- slow disks (R21)

// The quorum must get a leader and keep it, at its start and after a crash of the leader.
void run_with_slow_disks(const QuorumWorld::Options& options, int slow_voters, std::int64_t sync_ms) {
  SCOPED_TRACE(testing::Message() << "R21, with " << slow_voters << " of " << options.voters << " disks slow");
  QuorumWorld quorum(options);
  for (const Id id : ids_up_to(slow_voters))
    quorum.set_sync_time(quorum.at(id), options.seed % 2 == 0 ? sync_ms : sync_ms / 2, sync_ms);
  for (int round = 0; round < 2; ++round) {
    quorum.wait_for("a leader", 40'000, [&] { return quorum.active_controller() != nullptr; });
    const std::uint64_t written = quorum.client().acknowledged();
    quorum.keep_leader(20'000);
    EXPECT_GE(quorum.client().acknowledged() - written, 100u);
    quorum.crash(quorum.leader());
  }
}

TEST(QuorumDrill, AQuorumWithSlowDisksGetsALeaderAndKeepsIt) {
  for (const std::uint64_t seed : Seeds::scaled(12)) {
    for (const auto& [voters, slow] : {std::pair{3, 3}, {3, 2}, {5, 5}, {5, 3}})
      run_with_slow_disks(options_of_drill(seed, voters), slow, seed % 3 == 0 ? 500 : 1000);
  }
}

// With these seeds, the voters begin their elections within one write of each other, which splits the vote.
TEST(QuorumDrill, VotersWithEquallySlowDisksDoNotSplitTheVoteForEver) {
  for (const std::uint64_t seed : Seeds::of({14, 26, 28})) run_with_slow_disks(options_of_drill(seed, 3), 3, 1000);
}

// --- a transfer of the leadership (R22)

core::LeaderChange last_change(const Machine& machine) { return machine.node().report({}).leader_changes.back(); }

void transfer_to(QuorumWorld& quorum, const Machine& chosen) {
  const Epoch epoch = view_of(quorum.leader()).epoch;
  quorum.client().transfer(epoch, chosen.id());
  quorum.wait_for("R22: the chosen leader", 200, [&] { return view_of(chosen).active; });
  EXPECT_EQ(view_of(chosen).epoch.value, epoch.value + 1);
}

void transfer_leadership(const QuorumWorld::Options& options) {
  QuorumWorld quorum(options);
  quorum.wait_until_healthy();
  for (int round = 0; round < 4; ++round) {
    // Followers may pause before they fetch from a node that has already led in the last 2 s (R19).
    quorum.keep_leader(quorum.pick(2100, 2600));
    const Machine& chosen = quorum.any_follower();
    transfer_to(quorum, chosen);
    quorum.keep_leader(300);
    EXPECT_TRUE(last_change(chosen).handed_over);
    for (const Machine* other : quorum.all_but(chosen)) EXPECT_TRUE(last_change(*other).handed_over) << other->id();
  }
  quorum.keep_leader(500);

  // The leader accepts the first request and gives up later. At the second request, it knows that the voter is behind.
  Machine& hanging = quorum.any_follower();
  quorum.hang_disk(hanging, 60'000);
  const std::uint64_t transfers = quorum.tally()["transfer"];
  for (int round = 0; round < 2; ++round) {
    const std::uint64_t written = quorum.client().acknowledged();
    quorum.client().transfer(view_of(quorum.leader()).epoch, hanging.id());
    quorum.keep_leader(3000);
    EXPECT_EQ(quorum.tally()["transfer"], transfers + 1) << "R22: only the first transfer may begin";
    EXPECT_GE(quorum.client().acknowledged() - written, 3u) << "R22: the leader must accept writes again";
  }
}

TEST(QuorumDrill, ATransferElectsTheChosenVoterOrKeepsTheLeader) {
  for (const std::uint64_t seed : Seeds::scaled(12)) transfer_leadership(three_or_five(seed));
}

TEST(QuorumDrill, ATransferElectsTheChosenVoterOfFiveIfTheOthersAreToldLate) {
  for (const std::uint64_t seed : Seeds::up_to(5)) {
    QuorumWorld quorum(options_of_drill(seed, 5));
    quorum.wait_until_healthy();
    quorum.keep_leader(2100);
    const Machine& old = quorum.leader();
    const Machine& chosen = quorum.any_follower();
    const Epoch epoch = view_of(old).epoch;
    quorum.client().transfer(epoch, chosen.id());
    const std::int64_t took_ms = quorum.wait_for("the resignation", 200, [&] { return !view_of(old).active; });

    for (const Machine* other : quorum.all_but(chosen)) quorum.block(old, *other);
    quorum.wait_for("R22: the chosen leader", 200 - took_ms, [&] { return view_of(chosen).active; });
    EXPECT_EQ(view_of(chosen).epoch.value, epoch.value + 1);

    quorum.unblock_all();
    quorum.keep_leader(3000);
  }
}

// All voters use probes here, and must not take any of these faults for a silent leader.
TEST(SilentLeader, AMinorityOrADiskCannotMakeALeaderSilent) {
  for (const std::uint64_t seed : Seeds::up_to(3)) {
    const QuorumWorld::Options options{.seed = seed, .voters = seed % 3 == 0 ? 5 : 3, .dynamic = seed % 4 < 2};
    isolate_a_follower(options, static_cast<std::int64_t>(seed) * 900);
    hang_the_leaders_disk(options, 0);
    run_with_slow_disks(options, 3, 1000);
    transfer_leadership(options);
  }
}

}  // namespace
}  // namespace hayward::sim
