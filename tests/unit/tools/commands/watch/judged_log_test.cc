// Logs as Java's and Hayward's controllers write them, and what `hayward watch` makes of them.
#include "tools/commands/watch/judged_log.h"

#include "engine/core/image/emptied_replicas.h"
#include "engine/core/node/own_incarnation.h"
#include "schemas/batch/batch_writer.h"
#include "schemas/batch/control.h"
#include "tests/mutants/mutant.h"
#include "tests/unit/engine/core/image/image_fixture.h"
#include "tools/commands/watch/report.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::watch {
namespace {

using namespace core::testing;
using Ids = std::initializer_list<std::int32_t>;
using Records = std::vector<Buffer>;

constexpr std::int32_t none = -1, same = -2;

// The brokers 1 to 4 are unfenced, and each has its id as its epoch. The controller 9 leads. ELR is off.
class Judging : public ImageTest {
 protected:
  void SetUp() override {
    elect(9);
    write({frame(records::FeatureLevelRecord{"metadata.version", core::latest_metadata_version(false).level}),
           controller(false), frame(topic("t", 1))});
    for (std::int32_t id = 1; id <= 4; ++id) write({frame(broker(id, id))});
  }

  void append(BatchBuilder& batch) {
    next_ = batch.next_offset();
    const auto bytes = batch.finish();
    log_.add(*check_batch(bytes), bytes);
  }
  void write(const Records& records) {
    BatchBuilder batch(next_, Epoch{1}, now_ms_, BatchKind::data);
    for (const Buffer& record : records) batch.add(std::nullopt, record);
    append(batch);
  }
  void elect(std::int32_t leader) {
    BatchBuilder batch(next_, Epoch{1}, now_ms_, BatchKind::control);
    records::LeaderChangeMessage message;
    message.leader_id = node(leader);
    add_control(batch, message);
    append(batch);
  }

  Buffer controller(bool is_hayward, std::int32_t id = 9) {
    records::RegisterControllerRecord record;
    record.controller_id = node(id);
    record.incarnation_id = is_hayward ? core::hayward_incarnation({1, 2}) : IncarnationId{Uuid{0x4000, 2}};
    return frame(record);
  }
  // The election is long ago.
  void let_hayward_lead() {
    write({controller(true)});
    now_ms_ += 3'600'000;
  }
  static Buffer config(std::int8_t type, std::string_view owner, std::string_view key, std::string_view value) {
    return frame(records::ConfigRecord{type, owner, key, value});
  }
  void enable_elr() {
    write({frame(records::FeatureLevelRecord{"eligible.leader.replicas.version", 1}),
           config(4, "", "min.insync.replicas", "2")});
  }

  records::PartitionRecord placed(std::int32_t index, Ids replicas, Ids isr, std::int32_t leader) {
    auto record = partition(1, index, replicas, leader);
    record.isr = ids(isr);
    for (const std::int32_t id : replicas) record.directories.push_back(arena_, dir_id(static_cast<std::uint64_t>(id)));
    return record;
  }
  void create(std::int32_t count, Ids replicas, Ids isr, std::int32_t leader) {
    Records records;
    for (std::int32_t i = 0; i < count; ++i) records.push_back(frame(placed(partitions_++, replicas, isr, leader)));
    write(records);
  }
  Buffer changed(std::int32_t index, std::int32_t leader, std::optional<Ids> isr = {}, std::optional<Ids> elr = {}) {
    auto record = change(1, index);
    record.leader = node(leader);
    if (isr) record.isr = ids(*isr);
    if (elr) record.eligible_leader_replicas = ids(*elr);
    return frame(record);
  }
  Records all_changed(std::int32_t from, std::int32_t end, std::int32_t leader, Ids isr) {
    Records records;
    for (; from < end; ++from) records.push_back(changed(from, leader, isr));
    return records;
  }
  static records::BrokerRegistrationChangeRecord state(std::int32_t id, std::int8_t fenced, std::int8_t stops = 0) {
    records::BrokerRegistrationChangeRecord record;
    record.broker_id = node(id);
    record.broker_epoch = BrokerEpoch{id};
    record.fenced = fenced;
    record.in_controlled_shutdown = stops;
    return record;
  }
  static Buffer fence(std::int32_t id) { return frame(state(id, 1)); }
  static Buffer unfence(std::int32_t id) { return frame(state(id, -1)); }
  static Buffer shut_down(std::int32_t id) { return frame(state(id, 0, 1)); }

  void expect(std::uint64_t equal, Reason reason = Reason::unexplained, std::uint64_t count = 0) {
    log_.finish();
    const std::string report = report_text({"", decisions_, std::nullopt});
    EXPECT_EQ(decisions_.equal, equal) << report;
    EXPECT_EQ(decisions_.unequal[reason], count) << report;
    EXPECT_EQ(decisions_.unequal.sum(), count) << report;
  }

  std::int64_t now_ms_ = 1'772'366'400'000;
  std::int32_t partitions_ = 0;
  Decisions decisions_;
  JudgedLog log_{"log", Offset{0}, decisions_, {}};
};

TEST_F(Judging, EachKindOfOperationIsJudgedInAnyOrderOfItsRecords) {
  create(2, {1, 2, 3}, {1, 2, 3}, 1);
  write({changed(1, 2, {{3, 2}}), changed(0, 2, {{2, 3}}), fence(1)});
  write({shut_down(2), changed(0, 3, {{3}}), changed(1, 3, {{3}})});
  write({changed(0, none), changed(1, none), fence(3)});
  write({unfence(3), changed(1, 3), changed(0, 3)});
  write({changed(0, none), changed(1, none), frame(records::UnregisterBrokerRecord{node(3), BrokerEpoch{3}})});
  expect(10);
  EXPECT_EQ(summary_of({"", decisions_, std::nullopt}).front(),
            "Hayward would have decided as Java did for 10 of 10 partitions, in 5 fences, returns and shutdowns.");
}

TEST_F(Judging, AWrongLeaderIsListed) {
  create(2, {1, 2, 3}, {1, 2, 3}, 1);
  write({changed(0, 2, {{2, 3}}), changed(1, 3, {{2, 3}}), fence(1)});
  expect(1, Reason::unexplained, 1);
  EXPECT_TRUE(report_text({"", decisions_, std::nullopt})
                  .contains("t-1 had leader 1, ISR 1,2,3, ELR none. The log has leader 3, ISR 2,3, ELR none. "
                            "Hayward: leader 2, ISR 2,3, ELR none."));
}

TEST_F(Judging, AWrongIsrAWrongElrAndAMissingChangeAreNoticed) {
  enable_elr();
  create(4, {1, 2, 3}, {1, 2}, 2);
  write({changed(0, same, {{2}}, {{1}}), changed(1, same, {{2}}), changed(2, same, {{2, 3}}, {{1}}), fence(1)});
  expect(1, Reason::unexplained, 3);
}

TEST_F(Judging, ChangesOfOthersInTheSameBatchAreLeftOut) {
  create(2, {1, 2, 3}, {2, 3}, 2);
  create(1, {2, 3, 4}, {2, 3}, 2);
  write({changed(0, same, {{2, 3, 1}}), changed(2, same, {{2, 3, 4}}), changed(0, same, {{2, 3}}), fence(1),
         changed(1, 3)});
  write({shut_down(4), changed(2, same, {{2, 3}}), changed(2, 3), changed(0, 3)});
  expect(2);
  EXPECT_EQ(decisions_.other_changes, 5u);
}

TEST_F(Judging, ARegistrationDirectlyAfterAnUnfenceHasItsOwnChanges) {
  enable_elr();
  write({fence(3)});
  create(1, {1, 2}, {1, 2}, 1);
  write({changed(0, same, {{1}}, {{2}}), fence(2)});
  write({changed(0, none, Ids{}, {{1, 2}}), fence(1)});
  write({unfence(3), changed(0, same, {}, {{1}}), frame(broker(2, next_.value + 1, true))});
  write({frame(broker(1, next_.value, true))});  // after a clean shutdown, so it stays in the ELR
  expect(3);
  EXPECT_EQ(decisions_.operations[Cause::registration], 1u);
}

TEST_F(Judging, ALargeOperationSpansBatches) {
  create(1200, {1, 2, 3}, {1, 2, 3}, 1);
  write(all_changed(0, 600, 2, {2, 3}));
  write(all_changed(600, 1200, 2, {2, 3}));
  write({fence(1)});
  Records first = all_changed(0, 1000, 3, {3});
  first.insert(first.begin(), shut_down(2));
  write(first);
  write(all_changed(1000, 1200, 3, {3}));
  expect(2400);
}

TEST_F(Judging, TheRestOfAnInterruptedOperationIsNotJudged) {
  create(700, {1, 2}, {1, 2}, 1);
  Records first = all_changed(0, 600, 2, {2});
  first.insert(first.begin(), shut_down(1));
  write(first);
  elect(9);
  expect(600, Reason::interrupted, 100);
}

TEST_F(Judging, TheSameIsWrongIfTheControllerHasGoneOn) {
  create(700, {1, 2}, {1, 2}, 1);
  Records first = all_changed(0, 600, 2, {2});
  first.insert(first.begin(), shut_down(1));
  write(first);
  write({frame(records::NoOpRecord{})});
  expect(600, Reason::unexplained, 100);
}

TEST_F(Judging, BatchesDoNotWaitWithoutEnd) {
  create(600, {1, 2}, {1, 2}, 1);
  for (int i = 0; i < 10; ++i) write(all_changed(0, 600, 1 + i % 2, {1, 2}));
  EXPECT_GT(decisions_.last.offset.value, next_.value - 1800);
}

TEST_F(Judging, OnlyTheFirstDifferencesAreKept) {
  decisions_.most_listed = 3;
  create(10, {1, 2}, {1, 2}, 1);
  write({fence(1)});
  expect(0, Reason::unexplained, 10);
  EXPECT_EQ(decisions_.listed.size(), 3u);
  EXPECT_TRUE(report_text({"", decisions_, std::nullopt}).contains("and 7 more"));
}

TEST_F(Judging, AChangeOfAnUnknownPartitionEndsTheCommand) { EXPECT_THROW(write({changed(7, 2), fence(1)}), Stop); }

TEST_F(Judging, AnUncleanElectionDependsOnTheFileUnlessTheMetadataForbidsIt) {
  create(1, {1, 2}, {1}, 1);
  write({changed(0, 2, {{2}}), fence(1)});
  expect(0, Reason::unclean_setting, 1);
  decisions_ = {};
  write({config(2, "t", "unclean.leader.election.enable", "false"), unfence(1)});
  write({changed(0, 1, {{1}}), fence(2)});
  expect(0, Reason::unexplained, 1);
}

TEST_F(Judging, OnlyKafka3LeavesARestartedBrokerInItsIsrs) {
  create(1, {1, 2}, {1, 2}, 1);
  write({frame(broker(1, next_.value, true))});
  expect(0, Reason::unexplained, 1);
  decisions_ = {};
  write({frame(records::FeatureLevelRecord{"metadata.version", 21}), frame(broker(2, next_.value + 1, true))});
  expect(0, Reason::restarted, 1);
}

TEST_F(Judging, JavaElectsADemotedBroker) {
  create(1, {1, 2, 3}, {1, 2, 3}, 1);
  write({config(4, "", "hayward.demote.2", "true"), changed(0, 2, {{2, 3}}), fence(1)});
  expect(0, Reason::demoted, 1);
}

TEST_F(Judging, JavaElectsABrokerThatHasBegunToShutDown) {
  create(1, {1}, {1}, 1);
  write({shut_down(1), changed(0, none), fence(1)});
  write({unfence(1), changed(0, 1)});
  expect(1, Reason::stopping, 1);
  create(1, {1, 2, 3}, {1, 2, 3}, 3);
  write({changed(1, same, {{1, 3}}), fence(2)});
  expect(1, Reason::stopping, 2);
}

TEST_F(Judging, JavaElectsAReplicaInADirectoryThatHasJustFailed) {
  auto with_two_disks = broker(1, 1, true);
  with_two_disks.log_dirs = dirs({1, 11});
  write({frame(with_two_disks)});
  create(1, {1}, {1}, none);
  auto report = state(1, 0);
  report.log_dirs = dirs({11});
  write({unfence(1), changed(0, 1), changed(0, none), frame(report)});
  expect(0, Reason::failed_directory, 1);
}

TEST_F(Judging, JavaDoesNotKnowThatAllReplicasAreEmpty) {
  write({fence(1)});
  auto emptied = placed(0, {1, 2}, {1}, none);
  for (DirectoryId& directory : emptied.directories) directory = core::placeholder_for(dir_id(77), directory);
  write({frame(emptied), unfence(1)});
  expect(0, Reason::new_disk, 1);
}

TEST_F(Judging, JavaWaitsForAReplicaThatTheReassignmentRemoves) {
  auto moving = placed(0, {3, 1, 2}, {1, 3}, 1);
  moving.adding_replicas = ids({3, 2});
  moving.removing_replicas = ids({1, 2});
  write({frame(moving)});
  write({changed(0, 3, {{3}}), fence(1)});
  expect(1);  // the roles are the same, although only Hayward ends the reassignment
  moving = placed(1, {3, 4, 1, 2}, {2, 3, 4}, 2);
  moving.adding_replicas = ids({3, 1});
  moving.removing_replicas = ids({2, 1});
  write({frame(moving)});
  write({changed(1, same, {{2, 3}}), fence(4)});
  expect(1, Reason::reassignment, 1);
}

TEST_F(Judging, JavaKeepsAFormerReplicaInTheElr) {
  enable_elr();
  auto moved = placed(0, {1, 2}, {1}, 1);
  moved.eligible_leader_replicas = ids({4});
  write({frame(moved)});
  write({changed(0, none, Ids{}, {{4, 1}}), fence(1)});
  expect(0, Reason::outdated_elr, 1);
}

TEST_F(Judging, JavaHoldsAllUncleanElectionsAtAnUnfence) {
  write({fence(1), fence(3), config(2, "t", "unclean.leader.election.enable", "true")});
  create(501, {1, 2}, {1}, none);
  Records records = all_changed(0, 501, 2, {2});
  records.insert(records.begin(), unfence(3));
  write(records);
  expect(0, Reason::many_offline, 501);
}

TEST_F(Judging, HaywardFencesBrokersTogether) {
  let_hayward_lead();
  create(1, {1, 2, 3}, {1, 2, 3}, 1);
  write({changed(0, 3, {{3}}), fence(1), fence(2)});
  expect(1);
  EXPECT_EQ(decisions_.operations[Cause::fence], 2u);
  EXPECT_TRUE(summary_of({"", decisions_, std::nullopt}).front().contains("as the controller did"));
}

TEST_F(Judging, HaywardsSlicesAreJudgedUntilAnotherRecordComesBetween) {
  let_hayward_lead();
  create(700, {1, 2}, {1, 2}, 1);
  write({shut_down(1)});
  write({frame(records::NoOpRecord{})});
  write(all_changed(0, 500, 2, {2}));
  write({frame(topic("between", 2))});
  write(all_changed(500, 700, 2, {2}));
  expect(500, Reason::slices, 200);
}

TEST_F(Judging, AnElectionAfterASmallUnfenceIsNoPartOfIt) {
  let_hayward_lead();
  write({fence(1), fence(2)});
  create(2, {1, 2}, {1}, none);
  write({unfence(2)});
  write({changed(0, 2, {{2}})});
  expect(0);
}

TEST_F(Judging, TheSlicesOfARegistrationAreNoPartOfTheUnfenceBeforeThem) {
  let_hayward_lead();
  enable_elr();
  write({fence(1), fence(2)});
  Records partitions, slices;
  for (std::int32_t i = 0; i < 600; ++i) {
    auto offline = placed(i, {1, 2}, {}, none);
    offline.eligible_leader_replicas = ids({1});
    partitions.push_back(frame(offline));
    slices.push_back(changed(i, same, {}, Ids{}));
  }
  write(partitions);
  write({unfence(2)});
  write(slices);
  write({frame(broker(1, next_.value, true))});
  expect(0);
  EXPECT_EQ(decisions_.other_changes, 600u);
}

TEST_F(Judging, ANoOpDoesNotEndHaywardsSlicesButTwoDo) {
  let_hayward_lead();
  create(1000, {1, 2}, {1, 2}, 1);
  write(all_changed(0, 500, 2, {2}));
  write({frame(records::NoOpRecord{})});
  write(all_changed(500, 1000, 2, {2}));
  write({fence(1)});
  expect(1000);
  write(all_changed(0, 500, same, {2, 1}));
  for (int i = 0; i < 2; ++i) write({frame(records::NoOpRecord{})});
  EXPECT_EQ(decisions_.last.offset.value, next_.value - 1);
}

TEST_F(Judging, HaywardMayPassOverABrokerOnlySoonAfterAFailover) {
  write({controller(true, 8)});
  create(1, {1, 2, 3}, {1, 2, 3}, 1);
  create(1, {4, 2, 3}, {4, 2, 3}, 4);
  elect(8);
  write({changed(0, 3, {{2, 3}}), fence(1)});
  expect(0, Reason::failover, 1);
  decisions_ = {};
  now_ms_ += 3'600'000;
  write({changed(1, 3, {{2, 3}}), fence(4)});
  expect(0, Reason::unexplained, 1);
}

TEST_F(Judging, HaywardMaySpreadTheLeaders) {
  let_hayward_lead();
  create(2, {1, 2, 3}, {1, 2, 3}, 1);
  write({changed(0, 2, {{2, 3}}), changed(1, 3, {{2, 3}}), fence(1)});
  expect(1, Reason::spread_setting, 1);
}

#ifdef HAYWARD_MUTANTS
class JudgingWithABug : public Judging, public ::testing::WithParamInterface<Mutant> {};

TEST_P(JudgingWithABug, DiffersFromJava) {
  create(1, {1, 2, 3}, {1, 3}, 1);
  create(1, {1}, {1}, 1);
  active_mutant = GetParam();
  write({changed(0, 3, {{3}}), changed(1, none), fence(1)});
  active_mutant = Mutant::none;
  expect(1, Reason::unexplained, 1);
}

INSTANTIATE_TEST_SUITE_P(, JudgingWithABug,
                         ::testing::Values(Mutant::elects_outside_isr, Mutant::elects_fenced_leader,
                                           Mutant::empties_isr));
#endif

}  // namespace
}  // namespace hayward::tools::watch
