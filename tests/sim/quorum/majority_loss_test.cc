// Quorums that lose the disks of their majority (R23, R24). While there is one history, the usual oracle checks it. For
// two histories, the rules are: no node loses a batch that it knew as committed, and no log has batches of both.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/sim/cluster/offline_disk.h"
#include "tests/sim/quorum/quorum_world.h"
#include "tests/sim/seeds.h"

namespace hayward::sim {
namespace {

QuorumWorld::Options options_of_loss(std::uint64_t seed, bool only_dynamic = false) {
  return {.seed = seed, .voters = seed % 3 == 0 ? 5 : 3, .dynamic = only_dynamic || seed % 2 == 0};
}

void expect_writes(QuorumWorld& quorum) { quorum.wait_for_writes(quorum.pick(10, 150)); }

// Returns the only survivor, which has all committed records.
Machine& lose_the_majority(QuorumWorld& quorum, std::int64_t most_elections = 2) {
  expect_writes(quorum);
  for (auto elections = quorum.pick(0, most_elections); elections > 0; --elections) {
    quorum.restart(quorum.leader());
    expect_writes(quorum);
  }
  Machine* survivor = &quorum.any_machine();
  while (quorum.log_of(*survivor).flushed < quorum.committed_end()) survivor = &quorum.any_machine();
  for (Machine* lost : quorum.all_but(*survivor)) quorum.crash(*lost);
  quorum.pass(quorum.pick(3100, 6000));
  return *survivor;
}

void start_the_others_empty(QuorumWorld& quorum, const Machine& survivor) {
  for (Machine* lost : quorum.all_but(survivor)) {
    quorum.replace_disk(*lost);
    quorum.start_after(*lost, quorum.pick(1, 300));
  }
}

std::vector<BatchPtr> known_as_committed(const QuorumWorld& quorum, const Machine& machine) {
  const Offset end = std::min(view_of(machine).high_watermark, quorum.log_of(machine).flushed);
  std::vector<BatchPtr> batches = *quorum.log_of(machine).batches;
  std::erase_if(batches, [&](const BatchPtr& batch) { return batch->last >= end; });
  EXPECT_FALSE(batches.empty()) << text(machine.id());
  return batches;
}

// The two sides can reach each other again. Some nodes restart, and forget their high watermark.
void meet_and_stay_apart(QuorumWorld& quorum, const Machine& survivor, bool all_restart = false) {
  std::map<Id, std::vector<BatchPtr>> committed;
  for (const Machine* each : quorum.all()) committed[each->id()] = known_as_committed(quorum, *each);
  quorum.unblock_all();
  for (int round = 0; round < 2; ++round) {
    for (Machine* each : quorum.all()) {
      if (quorum.coin() || all_restart) quorum.restart(*each);
    }
    quorum.pass(10'000);
  }
  const auto same = [](const BatchPtr& a, const BatchPtr& b) { return a->bytes == b->bytes; };
  const auto& survivors = *quorum.log_of(survivor).batches;
  for (const auto& [id, known] : committed) {
    const auto& batches = *quorum.log_of(quorum.at(id)).batches;
    EXPECT_TRUE(std::ranges::mismatch(known, batches, same).in1 == known.end())
        << "R24: " << text(id) << " has lost committed records";
    const auto fork = std::ranges::mismatch(batches, survivors, same);
    EXPECT_TRUE(std::find_first_of(fork.in1, batches.end(), fork.in2, survivors.end(), same) == batches.end())
        << "R24: " << text(id) << " and the survivor have joined their histories";
    EXPECT_EQ(core::check(quorum.at(id).node().image()), std::nullopt);
  }
  EXPECT_TRUE(quorum.has_reported_two_histories()) << "R24: no node reports the two histories";
}

TEST(LostMajority, ANewClusterStartsWithABareMajority) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    QuorumWorld quorum(options_of_loss(seed));
    for (const Id id : ids_up_to(options_of_loss(seed).voters / 2)) {
      quorum.crash(quorum.at(id));
      if (quorum.coin()) quorum.isolate(quorum.at(id));
    }
    expect_writes(quorum);
  }
}

TEST(LostMajority, EmptyVotersYieldToTheSurvivor) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    QuorumWorld quorum(options_of_loss(seed));
    Machine& survivor = lose_the_majority(quorum);
    if (quorum.coin()) quorum.restart(survivor);
    start_the_others_empty(quorum, survivor);
    expect_writes(quorum);
  }
}

// An outage has hit one voter first. Of the two that have committed more, one returns with an empty disk.
TEST(LostMajority, AnEmptyVoterDoesNotElectOneThatHasFailedEarly) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    QuorumWorld quorum({.seed = seed, .voters = 3, .dynamic = seed % 2 == 0});
    expect_writes(quorum);
    Machine& early = quorum.any_machine();
    quorum.crash(early);
    expect_writes(quorum);
    const std::vector<Machine*> others = quorum.all_but(early);
    const Offset committed = quorum.committed_end();
    for (Machine* each : others) quorum.crash(*each);
    quorum.replace_disk(*others[0]);
    for (Machine* each : {&early, others[0]}) quorum.start_after(*each, quorum.pick(1, 2000));
    quorum.start_after(*others[1], quorum.pick(1, quorum.coin() ? 2000 : 25'000));
    const auto has_leader = [&] {
      return std::ranges::any_of(quorum.all(),
                                 [](const Machine* each) { return each->serves() && view_of(*each).active; });
    };
    quorum.wait_for("a leader", 30'000, has_leader);
    EXPECT_TRUE(others[1]->serves() && view_of(*others[1]).active && view_of(*others[1]).log_end > committed);
    expect_writes(quorum);
  }
}

void the_survivor_comes_too_late(std::uint64_t seed) {
  QuorumWorld quorum(options_of_loss(seed));
  const Machine& survivor = lose_the_majority(quorum);
  quorum.isolate(survivor);
  quorum.allow_two_histories();
  start_the_others_empty(quorum, survivor);
  quorum.pass(quorum.pick(6000, 12'000));
  meet_and_stay_apart(quorum, survivor);
}

TEST(LostMajority, ALateSurvivorKeepsItsLog) {
  for (const std::uint64_t seed : Seeds::scaled(24)) the_survivor_comes_too_late(seed);
}

// With these seeds, the survivor sees no new leader, so it must compare the logs again after its fetch timeout.
TEST(LostMajority, TheSameIdCanLeadTheSameEpochOfBothHistories) {
  for (const std::uint64_t seed : Seeds::of({14, 37})) the_survivor_comes_too_late(seed);
}

// Up to the end of the short epoch, both logs have the same epochs and offsets. A restarted survivor does not know
// that its next batch is committed, so the second history looks like that of a later leader.
TEST(LostMajority, AShortFirstEpochDoesNotHideTheSecondHistory) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    QuorumWorld quorum(options_of_loss(seed));
    const Machine& survivor = lose_the_majority(quorum, /*most_elections=*/0);
    quorum.isolate(survivor);
    quorum.allow_two_histories();
    start_the_others_empty(quorum, survivor);
    const std::vector<Machine*> others = quorum.all_but(survivor);
    const auto has_log = [&](const Machine* each) { return quorum.log_of(*each).flushed > Offset{0}; };
    quorum.pass(12'000, [&] { return std::ranges::all_of(others, has_log); });
    for (Machine* each : others) quorum.restart(*each);
    quorum.pass(12'000);
    meet_and_stay_apart(quorum, survivor, /*all_restart=*/true);
  }
}

// Changes the disk of a stopped controller like `hayward recover`: it becomes the only voter, in a much later epoch.
void recover_standalone(Machine& machine) {
  machine.set_directory_id(directory_of(100));
  make_only_voter(machine, Epoch{2000}, SimClock().wall_ms());
}

TEST(LostMajority, AnOldMajorityStaysApart) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    QuorumWorld quorum(options_of_loss(seed, /*only_dynamic=*/true));
    Machine& survivor = lose_the_majority(quorum);
    quorum.isolate(survivor);
    quorum.allow_two_histories();
    quorum.crash(survivor);
    recover_standalone(survivor);
    quorum.start(survivor);
    for (Machine* old : quorum.all_but(survivor)) quorum.start_after(*old, quorum.pick(1, 300));
    quorum.pass(quorum.pick(6000, 9000));

    meet_and_stay_apart(quorum, survivor);
    for (const Machine* each : quorum.all()) EXPECT_EQ(view_of(*each).active, each == &survivor) << text(each->id());
  }
}

// --- a stray controller in the bootstrap list (R28)

// Two histories are hardest to tell apart if an epoch of one ends where the other has a batch of that epoch. So many
// lives end with their first batch.
void end_a_life(QuorumWorld& quorum, Machine& stray) {
  const Offset end = view_of(stray).log_end;
  quorum.pass(200, [&, early = quorum.coin()] { return early && quorum.log_of(stray).flushed > end; });
  quorum.restart(stray);
  quorum.wait_for("the stray's start", 1000, [&] { return stray.serves(); });
}

bool voters_follow_a_voter(const QuorumWorld& quorum, const Machine& stray) {
  const NodeId leader = view_of(quorum.at(1)).leader;
  if (leader == no_node || leader.value == stray.id() || !view_of(quorum.at(leader.value)).active) return false;
  return std::ranges::all_of(quorum.all_but(stray),
                             [&](const Machine* each) { return view_of(*each).leader == leader; });
}

// The stray may be in a crash loop, and then often leads without a high watermark.
void leave_each_voter_alone_with(QuorumWorld& quorum, Machine& stray) {
  for (Machine* voter : quorum.all_but(stray)) quorum.crash(*voter);
  for (Machine* voter : quorum.all_but(stray)) {
    quorum.start(*voter);
    for (auto lives = quorum.coin() ? 0 : quorum.pick(1, 100); lives > 0; --lives) end_a_life(quorum, stray);
    quorum.pass(6000);
  }
  EXPECT_TRUE(voters_follow_a_voter(quorum, stray));
}

TEST(StrayController, DoesNotStopTheVoters) {
  for (const std::uint64_t seed : Seeds::scaled(24)) {
    QuorumWorld::Options options = options_of_loss(seed, /*only_dynamic=*/true);
    options.stray = true;
    QuorumWorld quorum(options);
    expect_writes(quorum);

    // The stray's epoch is lower than that of the voters, the same, or higher.
    quorum.allow_two_histories();
    Machine& stray = quorum.add_standalone();
    quorum.wait_for("the stray's start", 1000, [&] { return stray.serves(); });
    for (const std::int64_t epoch = quorum.pick(1, 8); view_of(stray).epoch.value < epoch;) end_a_life(quorum, stray);

    if (quorum.coin()) leave_each_voter_alone_with(quorum, stray);  // the voters still have only their first epoch
    for (Machine* voter : quorum.all_but(stray)) {
      quorum.restart(*voter);
      quorum.pass(4000);
      EXPECT_TRUE(voters_follow_a_voter(quorum, stray)) << "after the restart of " << text(voter->id());
    }
    leave_each_voter_alone_with(quorum, stray);
    EXPECT_FALSE(quorum.has_reported_two_histories());
  }
}

}  // namespace
}  // namespace hayward::sim
