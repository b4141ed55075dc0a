// The commands of `hayward replicas` on a model of a cluster: interruptions, other tools, and brokers that fail.
#include <gtest/gtest.h>

#include "tests/unit/tools/commands/replicas/model_cluster.h"
#include "tools/commands/replicas/cancel.h"
#include "tools/commands/replicas/demote.h"
#include "tools/commands/replicas/status.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

using Texts = std::vector<std::string>;
struct Killed {};

const Goal drain_3{Goal::Kind::drain, nodes({3})};
const Configs only_drain_mark{{"hayward.drain.3", "true"}};

void make_cluster(ModelCluster& model) {
  for (const int id : {1, 2, 3}) model.add_broker(id);
  model.add_broker(4, "", {1000 * mb, 2000 * mb});
  model.add_topic("orders", {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}, {3, 2, 1}}, 10 * mb);
  model.add_topic("logs", {{1, 2, 3}}, 6 * mb);
}

class Moving : public testing::Test {
 protected:
  Moving() { make_cluster(model); }

  // Calls `event` once, while the first moves are under way.
  void meanwhile(const std::function<void()>& event) {
    model.after_sleep = [this, event] {
      if (!std::exchange(has_happened_, true)) event();
    };
  }
  void kill_meanwhile() {
    meanwhile([] { throw Killed{}; });
    EXPECT_THROW(model.run(drain_3), Killed);
    ASSERT_EQ(moving_partitions(model.state).size(), 2U);
  }
  void expect_clean() {
    EXPECT_TRUE(moving_partitions(model.state).empty());
    EXPECT_EQ(model.state.configs, only_drain_mark);
    for (const Topic& topic : model.state.topics) EXPECT_EQ(topic.configs.throttled_followers, Texts{});
  }

  ModelCluster model;

 private:
  bool has_happened_ = false;
};

#define EXPECT_HAS(text, part) EXPECT_PRED_FORMAT2(testing::IsSubstring, part, text)

TEST_F(Moving, ADrainIsThrottledWritesTheClustersConfigsTwiceAndShowsItsProgress) {
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_EQ(model.replicas_on(3), 0);
  EXPECT_TRUE(model.broker(3).is_cordoned());
  EXPECT_EQ(model.cluster_changes, 2);
  EXPECT_EQ(model.unthrottled_bytes, 0);
  expect_clean();
  EXPECT_TRUE(
      model.has_said("5 partitions move, with 46.0 MB to copy. At 25.0 MB/s for each broker, this takes about 3 s."));
  EXPECT_FALSE(model.has_said("kafka-configs 3.9")) << "these brokers are newer";
  EXPECT_TRUE(model.has_said("Moved 5 partitions and copied 46.0 MB."));
  EXPECT_EQ(model.progress.front().bytes_left, 46 * mb);
  EXPECT_TRUE(std::ranges::is_sorted(model.progress, {}, &Progress::bytes_done));
}

TEST_F(Moving, ADrainAmongBrokersOfKafka3WarnsOfTheirTool) {
  model.state.has_kafka_3 = true;
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_TRUE(model.has_said("kafka-configs 3.9 and older cannot change"));
}

TEST_F(Moving, ADryRunAMissingRightAndAnImpossibleGoalChangeNothing) {
  EXPECT_EQ(model.run(drain_3, {.dry_run = true}), "");
  EXPECT_HAS(model.run({Goal::Kind::drain, nodes({3, 4})}), "too few other brokers");
  EXPECT_HAS(model.run({Goal::Kind::drain, nodes({9})}), "broker 9 is not registered");
  model.has_rights = false;
  EXPECT_HAS(model.run(drain_3), "lacks the right");
  EXPECT_EQ(model.changes, 0);
}

// Runs the goal beside throttles of another tool, with a fault after each of its requests in turn.
void check_each_interruption(const Goal& goal, bool has_foreign_rate, const std::function<void()>& fault,
                             bool then_cancel) {
  for (int last = 1;; ++last) {
    SCOPED_TRACE(last);
    ModelCluster model;
    make_cluster(model);
    model.topic("orders").configs = {1, {"0:4", "7:1"}, {"0:1"}};
    model.topic("logs").configs.throttled_followers = {"*"};
    if (has_foreign_rate) model.state.configs[follower_rate] = "30000000";
    const Cluster before = model.state;
    model.after_request = [&] {
      if (model.requests == last) fault();
    };
    try {
      EXPECT_EQ(model.run(goal, {.force = true}), "");
      if (model.requests < last) return;
    } catch (const Killed&) {
      model.advance(last % 3 * 0.4);
      EXPECT_EQ(then_cancel ? model.run(cancel) : model.run(goal, {.force = true}), "");
    }
    model.state.configs.erase("hayward.drain.3");
    EXPECT_EQ(model.state.configs, before.configs);
    for (const Topic& topic : before.topics) {
      EXPECT_EQ(model.topic(topic.name).configs.throttled_followers, topic.configs.throttled_followers);
      EXPECT_EQ(model.topic(topic.name).configs.throttled_leaders, topic.configs.throttled_leaders);
    }
    if (then_cancel) continue;
    EXPECT_EQ(model.unthrottled_bytes, 0);
    EXPECT_EQ(model.replicas_on(4), goal.kind == Goal::Kind::drain ? 5 : 3);
    EXPECT_EQ(model.new_replicas, model.replicas_on(4));
  }
}

TEST(Interruptions, AfterAKillAtAnyRequestTheNextRunEndsTheWorkAndLeavesOnlyForeignThrottles) {
  const auto kill = [] { throw Killed{}; };
  check_each_interruption(drain_3, false, kill, false);
  check_each_interruption({Goal::Kind::fill, nodes({4})}, true, kill, false);
}

TEST(Interruptions, AfterAKillAtAnyRequestCancelLeavesOnlyForeignThrottles) {
  for (const bool has_foreign_rate : {false, true})
    check_each_interruption(drain_3, has_foreign_rate, [] { throw Killed{}; }, true);
}

TEST(Interruptions, ALostResponseToAnyRequestChangesNothingInTheResult) {
  check_each_interruption(drain_3, false, [] { throw Unavailable("the connection is closed"); }, false);
}

TEST_F(Moving, AfterCtrlCTheMovesUnderWayEndAndNoThrottleIsLeft) {
  meanwhile([this] { model.interrupted = true; });
  EXPECT_HAS(model.run(drain_3), "interrupted");
  EXPECT_EQ(model.replicas_on(4), 2);
  EXPECT_LE(model.progress.back().bytes_done, 20 * mb);
  expect_clean();
}

TEST_F(Moving, NoMoveStartsAfterCtrlCInTheSameRound) {
  model.after_request = [this] { model.interrupted = model.broker(3).is_cordoned(); };
  EXPECT_HAS(model.run(drain_3), "interrupted");
  EXPECT_EQ(model.new_replicas, 0);
  expect_clean();
}

TEST_F(Moving, TwoRunsWithTheSameGoalBothSucceed) {
  meanwhile([this] { EXPECT_EQ(model.run(drain_3), ""); });
  EXPECT_EQ(model.run(drain_3), "");
  expect_clean();
}

TEST_F(Moving, AnEndThatTheBrokersDoNotKnowYetIsNotTheWorkOfAnotherCommand) {
  model.add_topic("empty", {{3, 1}}, 0);  // no reading lists this move
  model.commit_s = 2;
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_TRUE(model.has_said("Moved 6 partitions"));
  EXPECT_EQ(model.new_replicas, 6);
  expect_clean();
}

TEST_F(Moving, SuchAnEndOfAForeignMoveIsNotPlannedAgain) {
  model.add_broker(5);
  model.topic("logs").configs.throttled_followers = {"*"};
  model.move("logs", 0, {1, 2, 4});
  model.commit_s = 2;
  EXPECT_EQ(model.run(drain_3, {.force = true}), "");
  EXPECT_EQ(model.topic("logs").partitions[0].replicas, nodes({1, 2, 4}));
}

TEST_F(Moving, APartitionThatKeepsItsOldAndNewReplicasWasChangedByAnotherCommand) {
  meanwhile([this] { model.topic("orders").partitions[0].removing.clear(); });
  EXPECT_HAS(model.run(drain_3), "another command has cancelled or changed the move of orders-0");
  expect_clean();
}

TEST_F(Moving, TheRefusalOfARuleDoesNotAdviseAnotherRun) {
  model.refusal = {"", ErrorCode::policy_violation, "Refused by a rule."};
  const std::string error = model.run(drain_3);
  EXPECT_TRUE(error.ends_with("Refused by a rule")) << error;
  expect_clean();
}

TEST_F(Moving, ASecondRunKeepsTheRateOfTheFirstUnlessItNamesAnother) {
  kill_meanwhile();
  model.state.configs[follower_rate] = "7000000";
  model.after_sleep = [] { throw Killed{}; };
  EXPECT_THROW(model.run(drain_3), Killed);
  EXPECT_EQ(rate_of(model.state), 7 * mb);
  EXPECT_THROW(model.run(drain_3, {.rate = 9 * mb}), Killed);
  EXPECT_EQ(rate_of(model.state), 9 * mb);
}

TEST_F(Moving, ItDoesNotStartBesideAnotherToolUnlessToldAndCancelLeavesThatToolAlone) {
  model.move("logs", 0, {1, 2, 4});
  model.topic("logs").configs.throttled_leaders = {"0:1"};
  model.broker(1).configs[leader_rate] = "1000";
  EXPECT_HAS(model.run(drain_3), "logs-0 is being moved, broker 1 has its own leader.replication.throttled.rate");
  EXPECT_EQ(model.run(cancel), "");
  EXPECT_EQ(model.changes, 0);
  EXPECT_EQ(model.run(cancel, {.force = true}), "");
  EXPECT_TRUE(moving_partitions(model.state).empty());
  EXPECT_EQ(foreign_throttles(model.state), Texts{});
}

TEST_F(Moving, ARunningDrainDoesNotUndoCancel) {
  meanwhile([this] { EXPECT_EQ(model.run(cancel), ""); });
  EXPECT_HAS(model.run(drain_3), "another command has cancelled");
  EXPECT_EQ(model.replicas_on(4), 0);
  expect_clean();
}

TEST_F(Moving, ARunningDrainDoesNotUndoRestore) {
  meanwhile([this] { EXPECT_EQ(model.run([](Session& session) { restore(session, NodeId{3}); }), ""); });
  EXPECT_HAS(model.run(drain_3), "has removed the mark hayward.drain.3");
  EXPECT_TRUE(model.has_said("2 replicas are still leaving broker 3"));
  EXPECT_EQ(model.state.configs, Configs{});
  EXPECT_FALSE(model.broker(3).is_cordoned());
}

TEST_F(Moving, ThrottlesAndCordonsThatAnOperatorRemovesAreSetAgain) {
  int sleeps = 0;
  model.after_sleep = [&] {
    if (++sleeps != 2) return;
    model.topic("orders").configs.throttled_followers.clear();
    model.change_broker(NodeId{3}, {{ConfigChange::Operation::remove, cordon}});
  };
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_EQ(model.unthrottled_bytes, 0);
  EXPECT_TRUE(model.broker(3).is_cordoned());
  EXPECT_TRUE(model.has_said("has removed the cordon") && model.has_said("from the topic orders, so it is set again"));
}

TEST_F(Moving, TheCordonOfOneDirectorySurvivesDrainAndRestore) {
  model.broker(3).directories.push_back({.path = "/bad", .cordoned = true});
  model.broker(3).configs[cordon] = "/bad";
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_TRUE(model.has_said("Broker 3 is not cordoned, because it keeps its own cordoned.log.dirs"));
  EXPECT_EQ(model.run([](Session& session) { restore(session, NodeId{3}); }), "");
  EXPECT_EQ(model.broker(3).configs, (Configs{{cordon, "/bad"}}));
  EXPECT_EQ(model.state.configs, Configs{});
}

TEST_F(Moving, AFillIsNotCalledCompleteWhileAnOldBrokerIsDown) {
  const Goal fill_4{Goal::Kind::fill, nodes({4})};
  model.set_state(2, Broker::State::fenced);
  EXPECT_HAS(model.run(fill_4), "First start, restore or drain broker 2. Nothing was changed");
  model.set_state(2, Broker::State::up);
  model.after_sleep = [this] { model.set_state(2, model.clock_s < 10 ? Broker::State::fenced : Broker::State::up); };
  EXPECT_EQ(model.run(fill_4), "");
  EXPECT_EQ(model.replicas_on(4), 3);
}

TEST_F(Moving, AMoveThatRaisesTheNumberOfReplicasThatMustBeInSyncNeedsForce) {
  model.topic("orders").configs.min_insync_replicas = 3;
  EXPECT_EQ(model.run(drain_3, {.dry_run = true}), "");
  EXPECT_FALSE(model.has_said("Warning"));
  model.add_topic("single", {{3}, {3}}, mb);
  model.topic("single").configs.min_insync_replicas = 2;
  EXPECT_HAS(model.run(drain_3), "for single (--force accepts this). Nothing was changed");
  EXPECT_EQ(model.run(drain_3, {.force = true}), "");
  EXPECT_TRUE(model.has_said("first lower min.insync.replicas for single."));
}

TEST_F(Moving, ForceAcceptsOnlyTheRisksThatThePlanHasShown) {
  model.add_broker(5, "a");
  for (const int id : {1, 2, 3, 4}) model.broker(id).rack = id <= 2 ? "a" : "b";
  model.add_broker(6, "b");
  model.state.topics.clear();
  model.add_topic("t", std::vector<std::vector<int>>(6, {1, 3, 2, 4}), 20 * mb);
  model.after_sleep = [this] { model.set_state(6, model.clock_s < 20 ? Broker::State::fenced : Broker::State::up); };
  EXPECT_EQ(model.run(drain_3, {.force = true}), "");
  EXPECT_EQ(model.replicas_on(6), 6);
}

TEST_F(Moving, ARestartOfTheTargetOnlyDelaysTheDrain) {
  model.after_sleep = [this] { model.set_state(4, model.clock_s < 20 ? Broker::State::fenced : Broker::State::up); };
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_EQ(model.new_replicas, 5);
  EXPECT_TRUE(model.has_said("because the broker is down"));
}

TEST_F(Moving, DrainingADeadTargetCancelsTheMovesToIt) {
  kill_meanwhile();
  model.set_state(4, Broker::State::fenced);
  EXPECT_EQ(model.run({Goal::Kind::drain, nodes({4})}), "");
  EXPECT_EQ(model.replicas_on(4), 0);
}

TEST_F(Moving, AnOfflinePartitionIsNamedAndTheOthersMove) {
  model.add_topic("lonely", {{3}}, mb);
  model.set_state(3, Broker::State::unregistered);
  EXPECT_EQ(model.run(drain_3), "a partition cannot move while no leader answers: lonely-0");
  EXPECT_EQ(model.replicas_on(3), 1);
  EXPECT_EQ(model.state.configs, Configs{});
}

TEST_F(Moving, ADrainGoesOnIfItsBrokerIsUnregisteredAndLeavesNoMarkForTheNextOne) {
  for (const bool controller_removes_mark : {true, false}) {
    ModelCluster own;
    make_cluster(own);
    own.after_sleep = [&] {
      own.set_state(3, Broker::State::unregistered);
      if (controller_removes_mark) own.state.configs.erase("hayward.drain.3");
    };
    EXPECT_EQ(own.run(drain_3), "");
    EXPECT_EQ(own.replicas_on(3), 0);
    EXPECT_EQ(own.state.configs, Configs{});
  }
}

TEST_F(Moving, TheDrainOfAnUnregisteredBrokerCleansUpAfterItsLastReplicaIsGone) {
  model.set_state(3, Broker::State::unregistered);
  model.after_sleep = [this] {
    if (model.replicas_on(3) == 0) throw Killed{};
  };
  EXPECT_THROW(model.run(drain_3), Killed);
  model.after_sleep = [] {};
  EXPECT_EQ(model.run(drain_3), "");
  EXPECT_EQ(model.state.configs, Configs{});
}

TEST_F(Moving, CancelEndsItsMovesInATopicThatThrottlesAllReplicas) {
  model.topic("orders").configs.throttled_followers = {"*"};
  meanwhile([] { throw Killed{}; });
  EXPECT_THROW(model.run(drain_3, {.force = true}), Killed);
  EXPECT_EQ(model.run(cancel), "");
  EXPECT_TRUE(moving_partitions(model.state).empty());
  EXPECT_EQ(model.state.configs, only_drain_mark);
}

TEST_F(Moving, TheRateStaysForAMoveWhoseEntryWasReplacedByAStar) {
  kill_meanwhile();
  model.topic("orders").configs.throttled_followers = {"*"};
  EXPECT_HAS(model.run(cancel), "keep their throttles: orders-0 (it may be another tool's");
  EXPECT_EQ(model.run({Goal::Kind::factor, {}, "logs", 3}), "");
  EXPECT_TRUE(moving_partitions(model.state).empty());
  EXPECT_EQ(model.unthrottled_bytes, 0);
}

TEST_F(Moving, PartitionsThatCannotBeCopiedOrAreRefusedDoNotHoldUpTheOthers) {
  model.uncopyable = {"orders-0", "orders-1"};
  model.refused = {"orders-2"};
  model.reading_s = 0.5;
  model.after_sleep = [this] {
    if (model.replicas_on(3) == 3) model.uncopyable.clear();
  };
  EXPECT_HAS(model.run(drain_3), "the controller refuses to move orders-2");
  EXPECT_EQ(model.replicas_on(3), 1);
  expect_clean();
}

TEST_F(Moving, MovesToADiskThatSomethingElseFillsAreCancelled) {
  meanwhile([this] {
    for (Directory& directory : model.broker(4).directories) directory.free_bytes = directory.total_bytes / 20;
  });
  EXPECT_HAS(model.run(drain_3), "more than 80% full");
  EXPECT_TRUE(model.has_said("would fill a disk above 90%, so it was cancelled"));
  EXPECT_EQ(model.replicas_on(4), 0);
  expect_clean();
}

TEST_F(Moving, ABrokerThatIgnoresTheNamedDirectoryDoesNotOverfillItsSmallDisk) {
  model.broker(4).directories[0] = {"/small", 8 * mb, 8 * mb};
  model.obeys_directories = false;
  EXPECT_HAS(model.run(drain_3), "would fill a disk above 90%");
  EXPECT_TRUE(model.has_said("into /small instead of /disk1"));
  expect_clean();
}

TEST_F(Moving, AReplicaThatDoesNotGainNamesTheRateThatItNeedsAndGetsNoMore) {
  model.after_sleep = [this] {
    model.grow("orders", 0, mb / 5 + 5000);
    EXPECT_EQ(rate_of(model.state), mb);
    if (model.clock_s > 70) throw Killed{};
  };
  EXPECT_THROW(model.run(drain_3, {.rate = mb}), Killed);
  EXPECT_TRUE(model.has_said("orders-0: the replica on broker 4 has not gained on its leader for a minute"));
  EXPECT_TRUE(model.has_said("It needs --rate 5MB"));
}

TEST_F(Moving, ARateThatIsTooLowForAllPartitionsDoesNotStartThemAll) {
  model.add_topic("hot", std::vector<std::vector<int>>(10, {1, 2, 3}), 20 * mb);
  model.broker(4).directories[1] = {"/large", 1'000'000 * mb, 1'000'000 * mb};
  model.reading_s = 1;
  model.after_sleep = [this] {
    for (int index = 0; index < 10; ++index) model.grow("hot", index, 4 * mb);
    if (model.clock_s > 600) throw Killed{};
  };
  EXPECT_THROW(model.run(drain_3, {.rate = mb}), Killed);
  EXPECT_EQ(moving_partitions(model.state).size(), 4U);
}

TEST_F(Moving, ForceAlsoCoversADeadBrokerThatReturnsDuringItsDrain) {
  for (const int id : {1, 2, 3, 4}) model.broker(id).rack = std::to_string(id % 3);
  model.set_state(3, Broker::State::fenced);
  meanwhile([this] { model.set_state(3, Broker::State::up); });
  EXPECT_EQ(model.run(drain_3, {.force = true}), "");
  EXPECT_EQ(model.replicas_on(3), 0);
}

TEST_F(Moving, ASlowMoveThatGainsGetsNoWarning) {
  EXPECT_EQ(model.run(drain_3, {.rate = mb / 5}), "");
  EXPECT_GT(model.clock_s, 200);
  EXPECT_FALSE(model.has_said("has not gained"));
}

TEST_F(Moving, ARefusalOfTheControllerEndsTheCommandWithoutAThrottle) {
  model.refusal = {"", ErrorCode::invalid_replica_assignment, "no such broker"};
  EXPECT_HAS(model.run(drain_3), "the controller refuses to move orders-");
  expect_clean();
}

TEST_F(Moving, AMoveWithoutAnOldReplicaInSyncIsNotCancelled) {
  kill_meanwhile();
  for (const int id : {1, 2, 3}) model.set_state(id, Broker::State::fenced);
  EXPECT_HAS(model.run(cancel, {.dry_run = true}), "orders-0 (no old replica is in sync)");
  EXPECT_HAS(model.run(cancel), "orders-0 (no old replica is in sync)");
}

TEST_F(Moving, AFilledBrokerLeadsItsShareAlsoWithoutACopy) {
  model.state.topics.clear();
  model.add_topic("t", std::vector<std::vector<int>>(8, {1, 2, 3, 4}), mb);
  EXPECT_EQ(model.run({Goal::Kind::fill, nodes({4})}), "");
  EXPECT_EQ(std::ranges::count(model.topic("t").partitions, NodeId{4}, &Partition::leader), 2);
  EXPECT_EQ(model.new_replicas, 0);
}

TEST_F(Moving, DemoteWaitsForTheHandoverAndSaysIfTheControllerIgnoresTheMark) {
  const auto demote_3 = [](Session& session) { demote(session, NodeId{3}); };
  model.add_topic("lonely", {{3}}, mb);
  model.obeys_demotion = false;
  EXPECT_HAS(model.run(demote_3), "still leads 2 partitions that another replica could lead");
  model.obeys_demotion = true;
  EXPECT_EQ(model.run(demote_3), "");
  EXPECT_TRUE(model.has_said("leads only what no other replica can lead: lonely-0"));
  EXPECT_HAS(model.run({Goal::Kind::fill, nodes({3})}), "broker 3 is demoted");
}

TEST_F(Moving, StatusShowsMovesMarksAndForgottenThrottles) {
  kill_meanwhile();
  model.topic("logs").configs.throttled_leaders = {"0:1"};
  EXPECT_EQ(model.run(show_status), "");
  for (const char* line :
       {"moves:     2, with 17.5 MB left", "up, marked for draining, cordoned",
        "topic logs: leader.replication.throttled.replicas=0:1  (of another tool)  1 entry has no move"})
    EXPECT_TRUE(model.has_said(line)) << line;
}

}  // namespace
}  // namespace hayward::tools::replicas
