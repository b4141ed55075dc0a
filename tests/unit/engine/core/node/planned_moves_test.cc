// Shutdowns, preferred elections and demotions move their leaderships at once, or in steps that keep a deadline.
#include "engine/base/prng.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/delete_topics_request.h"
#include "schemas/messages/delete_topics_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class MovesInSteps : public BrokerSlices {
 protected:
  static constexpr std::size_t step = 8;
  static constexpr std::int64_t pause_ms = 300, shutdown_ms = 1850, awaited_ms = 10'000;
  static constexpr std::uint32_t client = 7;

  explicit MovesInSteps(bool has_elr = false) : BrokerSlices({.bootstrap_features = has_elr}) {
    machine.config.leaderships_per_step = step;
  }

  // Each of three brokers leads so many partitions. Broker 2 inherits those of broker 1.
  void start(std::int32_t leaderships) {
    machine.config.partitions_per_slice = 500;
    machine.config.auto_leader_rebalance_enable = false;
    machine.restart_and_start();
    start_brokers(3);
    create_topic("t", 3 * leaderships, {1, 2, 3});
    finish();
  }
  void pass_ms(std::int64_t ms) {
    for (; ms > 0; ms -= 10) {
      machine.advance_time_ms(10);
      machine.finish_all_writes();
    }
    finish();
  }
  void demote(bool is_demoted) {
    IncrementalAlterConfigsRequest request;
    auto& cluster = request.resources.push_back(arena, {4, ""});
    cluster.configs.push_back(arena, {"hayward.demote.1", static_cast<std::int8_t>(is_demoted ? 0 : 1), "true"});
    ASSERT_EQ(machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
    finish();
  }
  void take_leaderships_away() {
    demote(true);
    pass_ms(1000 + awaited_ms);  // the scans for demoted leaders have pauses
    ASSERT_EQ(led_by(1), 0U);
    demote(false);
  }
  void elect(std::int32_t timeout_ms = 15'000, std::uint32_t connection = client, std::int8_t type = 0) {
    ElectLeadersRequest request;
    request.election_type = type;
    request.topic_partitions = Array<ElectLeadersRequest::TopicPartitions>::null();
    request.timeout_ms = timeout_ms;
    machine.ask(connection, request);
    finish();
  }
  std::size_t results_with(ErrorCode error, std::uint32_t connection = client) {
    const auto response = machine.answer<ElectLeadersResponse>(connection).value();
    std::size_t count = 0;
    for (const auto& topic : response.replica_election_results)
      for (const auto& result : topic.partition_result) count += result.error_code == error ? 1 : 0;
    return count;
  }
  bool may_stop(std::int32_t id = 1) {
    const bool is_granted = request_controlled_shutdown(id).should_shut_down;
    finish();
    return is_granted;
  }
};

TEST_F(MovesInSteps, ABrokerStopsOnlyWhenTheOthersKnowTheLastStep) {
  start(140);
  for (std::size_t left = 140; left > 20; left -= 20) {
    beat(2);
    beat(3);
    ASSERT_FALSE(may_stop());
    ASSERT_TRUE(broker(1).in_controlled_shutdown);
    ASSERT_EQ(led_by(1), left - 20);
    pass_ms(pause_ms);
  }
  EXPECT_EQ(in_isr_of(1), 0U);
  EXPECT_FALSE(may_stop());
  beat(2);
  beat(3);
  EXPECT_TRUE(may_stop());
}

TEST_F(MovesInSteps, ALargeShutdownHasEvenStepsAndKeepsItsDeadlineWithoutAnyHeartbeat) {
  start(3000);
  may_stop();
  pass_ms(shutdown_ms / 2);
  EXPECT_NEAR(static_cast<double>(led_by(1)), 3000.0 * 3 / 7, 10);
  pass_ms(shutdown_ms / 2);
  EXPECT_EQ(in_isr_of(1), 0U);
}

TEST_F(MovesInSteps, FewLeadershipsMoveAtOnce) {
  start(100);
  demote(true);
  EXPECT_EQ(led_by(1), 0U);
  demote(false);
  elect();
  EXPECT_EQ(results_with(ErrorCode::none), 100U);
  request_controlled_shutdown(1);
  EXPECT_EQ(in_isr_of(1), 0U);
}

TEST_F(MovesInSteps, ByDefaultEachMoveIsOneBatch) {
  machine.config.leaderships_per_step = NodeConfig{}.leaderships_per_step;
  machine.config.records_per_whole_fence = NodeConfig{}.records_per_whole_fence;
  start(600);
  const std::size_t before = machine.disk.batches.size();
  demote(true);
  EXPECT_EQ(led_by(1), 0U);
  demote(false);
  elect();
  EXPECT_EQ(results_with(ErrorCode::none), 600U);
  may_stop();
  EXPECT_EQ(in_isr_of(1), 0U);
  EXPECT_EQ(changes_per_batch(before), (std::vector<std::size_t>{600, 600, 1800}));
}

class MovesWithAndWithoutSteps : public MovesInSteps, public ::testing::WithParamInterface<std::size_t> {
 protected:
  MovesWithAndWithoutSteps() { machine.config.leaderships_per_step = GetParam(); }

  // Broker 1 is the preferred leader of every third partition, and only those move.
  void expect_leader_epochs(std::int32_t moves) {
    for (std::int32_t index = 0; index < 450; ++index)
      ASSERT_EQ(partition("t", index).leader_epoch.value, index % 3 == 0 ? moves : 0) << "partition " << index;
  }
};
INSTANTIATE_TEST_SUITE_P(Both, MovesWithAndWithoutSteps, ::testing::Values(0, 8));

TEST_P(MovesWithAndWithoutSteps, OneMoveRaisesTheLeaderEpochOnce) {
  start(150);
  take_leaderships_away();
  expect_leader_epochs(1);
  elect();
  pass_ms(awaited_ms);
  expect_leader_epochs(2);
  may_stop();
  pass_ms(shutdown_ms);
  expect_leader_epochs(3);
}

TEST_P(MovesWithAndWithoutSteps, TheAutomaticElectionRaisesTheLeaderEpochOnce) {
  start(150);
  take_leaderships_away();
  machine.config.auto_leader_rebalance_enable = true;
  machine.config.leader_imbalance_check_interval_s = 1;
  machine.restart_and_start();
  for (const std::int32_t id : {1, 2, 3}) beat(id);
  pass_ms(awaited_ms);
  expect_leader_epochs(2);
}

TEST_F(MovesInSteps, NoFenceWaitsForThem) {
  start(200);
  may_stop();
  expire({3});
  finish();
  EXPECT_EQ(in_isr_of(3), 0U);
  expire({1});
  finish();
  EXPECT_EQ(led_by(2), 600U);
  ASSERT_EQ(register_broker(1, 11).error_code, ErrorCode::none);
  beat(1);
  create_topic("new", 1, {1, 2});
  pass_ms(shutdown_ms);
  EXPECT_EQ(led_by(1), 1U) << "the shutdown of the old process has ended";
}

class MovesWithAndWithoutElr : public MovesInSteps, public ::testing::WithParamInterface<bool> {
 protected:
  MovesWithAndWithoutElr() : MovesInSteps(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(Both, MovesWithAndWithoutElr, ::testing::Bool());

TEST_P(MovesWithAndWithoutElr, ABrokerThatIsFencedDuringAnothersShutdownCanLeadAgain) {
  start(200);
  ASSERT_EQ(image().features().elr_enabled(), GetParam());
  expire({3});
  finish();
  may_stop();
  expire({2});
  pass_ms(shutdown_ms);
  beat(2);
  finish();
  EXPECT_EQ(led_by(2), 600U);
}

TEST_F(MovesInSteps, ReplacingAStoppingLeaderIsNoSuccessOfAPreferredElection) {
  start(200);
  expire({1});
  finish();
  may_stop(2);
  elect();
  pass_ms(awaited_ms);
  EXPECT_EQ(results_with(ErrorCode::none), 0U);
}

TEST_F(MovesInSteps, AStoppingFollowerDoesNotFreezeItsIsrs) {
  start(200);
  may_stop();
  const auto replace_isr = [&](std::int32_t index) {
    AlterPartitionRequest request;
    request.broker_id = NodeId{2};
    request.broker_epoch = broker(2).epoch;
    auto& topic = request.topics.push_back(arena);
    topic.topic_id = image().topics().find("t")->id;
    auto& item = topic.partitions.push_back(arena);
    item.partition_index = PartitionIndex{index};
    item.leader_epoch = partition("t", index).leader_epoch;
    item.partition_epoch = partition("t", index).partition_epoch;
    for (const std::int32_t id : {2, 1}) item.new_isr_with_epochs.push_back(arena, {NodeId{id}, broker(id).epoch});
    return machine.asked<AlterPartitionResponse>(request).topics[0].partitions[0].error_code;
  };
  EXPECT_EQ(replace_isr(598), ErrorCode::none);
  EXPECT_EQ(replace_isr(1), ErrorCode::ineligible_replica) << "it has left this ISR";
}

TEST_F(MovesInSteps, AFailedDiskEndsThem) {
  start(200);
  may_stop();
  BrokerHeartbeatRequest request = heartbeat(1);
  request.want_shut_down = true;
  request.offline_log_dirs.push_back(arena, dir(1));
  EXPECT_FALSE(machine.asked<BrokerHeartbeatResponse>(request).should_shut_down);
  finish();
  EXPECT_EQ(in_isr_of(1), 0U);
}

TEST_F(MovesInSteps, AClusterThatStopsAsAWholeNeedsNone) {
  start(600);
  for (const std::int32_t id : {1, 2, 3}) may_stop(id);
  pass_ms(pause_ms);
  for (const std::int32_t id : {1, 2, 3}) EXPECT_TRUE(may_stop(id));
}

TEST_F(MovesInSteps, TheNextControllerCompletesAShutdownAtOnce) {
  start(200);
  may_stop();
  machine.restart_and_start();
  EXPECT_FALSE(may_stop());
  EXPECT_EQ(in_isr_of(1), 0U);
}

TEST_F(MovesInSteps, ADemotionGoesOnAfterAFailover) {
  start(200);
  demote(true);
  EXPECT_EQ(led_by(1), 200 - step);
  machine.restart_and_start();
  pass_ms(awaited_ms);
  EXPECT_EQ(led_by(1), 0U);
}

TEST_F(MovesInSteps, ARequestIsAnsweredWhenItIsCompleteAndWithinItsTimeout) {
  start(1200);
  Prng prng(1);
  for (int round = 0; round < 12; ++round) {
    const auto timeout_ms = static_cast<std::int32_t>(1 + prng.below(std::uint64_t{64} << round));
    SCOPED_TRACE(timeout_ms);
    take_leaderships_away();
    elect(timeout_ms);
    const std::int64_t allowed_ms = std::min<std::int64_t>(timeout_ms * 2 / 3, awaited_ms);
    pass_ms(allowed_ms - pause_ms - 10);
    EXPECT_EQ(machine.answered(client), allowed_ms < pause_ms);
    pass_ms(pause_ms + 10);
    ASSERT_EQ(results_with(ErrorCode::none), 1200U);
    ASSERT_EQ(led_by(1), 1200U);
  }
}

TEST_F(MovesInSteps, TheResponseNamesTheElectionsThatHaveBecomeImpossible) {
  start(200);
  take_leaderships_away();
  elect();
  expire({1});
  pass_ms(pause_ms);
  EXPECT_EQ(results_with(ErrorCode::preferred_leader_not_available), 200U);
}

TEST_F(MovesInSteps, ATopicCanBeDeletedMeanwhile) {
  start(200);
  take_leaderships_away();
  elect();
  DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back(arena).topic_id = image().topics().find("t")->id;
  machine.asked<DeleteTopicsResponse>(request);
  pass_ms(pause_ms);
  EXPECT_EQ(results_with(ErrorCode::none), 0U);
}

TEST_F(MovesInSteps, RequestsGoInStepsUntilThereAreTooMany) {
  start(200);
  take_leaderships_away();
  for (const std::uint32_t connection : {1U, 2U, 3U, 4U}) elect(15'000, connection);
  EXPECT_EQ(led_by(1), 4 * step);
  elect();
  EXPECT_EQ(led_by(1), 200U);
  pass_ms(pause_ms);
  EXPECT_EQ(results_with(ErrorCode::none, 1), 200U);
}

TEST_F(MovesInSteps, AnUncleanElectionHasNone) {
  start(100);
  expire({1, 2});
  finish();
  expire({3});
  finish();
  beat(1);
  finish();
  ASSERT_EQ(led_by(1), 0U);
  elect(15'000, client, 1);
  EXPECT_EQ(results_with(ErrorCode::none), 300U);
}

TEST_F(MovesInSteps, AControllerThatStopsSendsTheClientOn) {
  start(200);
  take_leaderships_away();
  elect();
  machine.step(Stop{});
  finish();
  EXPECT_EQ(machine.answer<ElectLeadersResponse>(client).value().error_code, ErrorCode::not_controller);
  EXPECT_TRUE(machine.stopped());
}

TEST_F(MovesInSteps, AShutdownHasNoneIfEachSuccessorGetsFew) {
  start(90);
  create_topic("u", 270, {1, 3, 2});
  finish();
  ASSERT_EQ(led_by(1), 180U);
  may_stop();
  EXPECT_EQ(in_isr_of(1), 0U);
}

TEST_F(MovesInSteps, OneStepIsEnoughIfNoBrokerGetsMoreThanAStep) {
  machine.config.leaderships_per_step = 90;
  start(90);
  create_topic("u", 270, {1, 3, 2});
  finish();
  demote(true);
  EXPECT_EQ(led_by(1), 0U);
}

TEST_F(MovesInSteps, EachNewLeaderGetsItsShareOfAStep) {
  start(90);
  create_topic("u", 270, {1, 3, 2});
  finish();
  demote(true);
  EXPECT_EQ(std::pair(led_by(2), led_by(3)), std::pair(180 + step, 180 + step));
  pass_ms(pause_ms);
  EXPECT_EQ(std::pair(led_by(2), led_by(3)), std::pair(180 + 2 * step, 180 + 2 * step));
}

TEST_F(MovesInSteps, TheSharesAreLargerIfTheDeadlineNeedsThat) {
  start(2040);
  create_topic("u", 3 * 2040, {1, 3, 2});
  finish();
  demote(true);
  EXPECT_EQ(led_by(2), 4080U + 60);
  EXPECT_EQ(led_by(3), led_by(2));
  pass_ms(awaited_ms);
  EXPECT_EQ(led_by(1), 0U);
}

}  // namespace
}  // namespace hayward::core
