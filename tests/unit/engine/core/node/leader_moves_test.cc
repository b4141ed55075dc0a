// Shutdowns, preferred elections and demotions move their leaderships at once. Only a very large shutdown has slices.
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class LeaderMoves : public BrokerSlices {
 protected:
  explicit LeaderMoves(bool has_elr = false) : BrokerSlices({.bootstrap_features = has_elr}) {}

  // Each of three brokers leads so many partitions. Broker 2 inherits those of broker 1.
  void start(std::int32_t leaderships) {
    machine.config.partitions_per_slice = 50;
    machine.config.auto_leader_rebalance_enable = false;
    machine.restart_and_start();
    start_brokers(3);
    create_topic("t", 3 * leaderships, {1, 2, 3});
    finish();
  }
  void demote(bool is_demoted) {
    IncrementalAlterConfigsRequest request;
    auto& cluster = request.resources.push_back(arena, {4, ""});
    cluster.configs.push_back(arena, {"hayward.demote.1", static_cast<std::int8_t>(is_demoted ? 0 : 1), "true"});
    ASSERT_EQ(machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
    finish();
  }
  // Returns how many elections have succeeded.
  std::size_t elect() {
    constexpr std::uint32_t client = 7;
    ElectLeadersRequest request;
    request.topic_partitions = Array<ElectLeadersRequest::TopicPartitions>::null();
    request.timeout_ms = 15'000;
    machine.ask(client, request);
    finish();
    const auto response = machine.answer<ElectLeadersResponse>(client).value();
    std::size_t count = 0;
    for (const auto& topic : response.replica_election_results)
      for (const auto& result : topic.partition_result) count += result.error_code == ErrorCode::none ? 1 : 0;
    return count;
  }
  // Leaves the slices undone.
  void begin_shutdown(std::int32_t id) {
    BrokerHeartbeatRequest request = heartbeat(id);
    request.want_shut_down = true;
    machine.ask(8, request);
    ASSERT_TRUE(broker(id).in_controlled_shutdown);
    ASSERT_GT(led_by(id), 0U);
  }
  // The first member is the sender.
  AlterPartitionRequest new_isr(std::string_view name, std::int32_t index, const std::vector<std::int32_t>& isr) {
    AlterPartitionRequest request;
    request.broker_id = NodeId{isr[0]};
    request.broker_epoch = broker(isr[0]).epoch;
    auto& topic = request.topics.push_back(arena);
    topic.topic_id = image().topics().find(name)->id;
    auto& item = topic.partitions.push_back(arena);
    item.partition_index = PartitionIndex{index};
    item.leader_epoch = partition(name, index).leader_epoch;
    item.partition_epoch = partition(name, index).partition_epoch;
    for (const std::int32_t id : isr) item.new_isr_with_epochs.push_back(arena, {NodeId{id}, broker(id).epoch});
    return request;
  }
  // Broker 1 is the preferred leader of every third partition, and only those move.
  void expect_leader_epochs(std::int32_t moves) {
    for (std::int32_t index = 0; index < 450; ++index)
      ASSERT_EQ(partition("t", index).leader_epoch.value, index % 3 == 0 ? moves : 0) << "partition " << index;
  }
};

TEST_F(LeaderMoves, EachIsOneBatchAndRaisesTheLeaderEpochOnce) {
  machine.config.records_per_whole_fence = NodeConfig{}.records_per_whole_fence;
  start(600);
  const std::size_t before = machine.disk.batches.size();
  demote(true);
  expect_leader_epochs(1);
  demote(false);
  EXPECT_EQ(elect(), 600U);
  expect_leader_epochs(2);
  request_controlled_shutdown(1);
  finish();
  expect_leader_epochs(3);
  EXPECT_EQ(changes_per_batch(before), (std::vector<std::size_t>{600, 600, 1800}));
}

TEST_F(LeaderMoves, ALargeDemotionHasBatchesOfAThousand) {
  start(1200);
  const std::size_t before = machine.disk.batches.size();
  demote(true);
  EXPECT_EQ(changes_per_batch(before), (std::vector<std::size_t>{1000, 200}));
}

TEST_F(LeaderMoves, TheAutomaticElectionRaisesTheLeaderEpochOnce) {
  start(150);
  demote(true);
  demote(false);
  machine.config.auto_leader_rebalance_enable = true;
  machine.config.leader_imbalance_check_interval_s = 1;
  machine.restart_and_start();
  for (const std::int32_t id : {1, 2, 3}) beat(id);
  machine.advance_time_ms(3000);
  finish();
  expect_leader_epochs(2);
}

TEST_F(LeaderMoves, TheNextControllerCompletesAShutdown) {
  start(200);
  begin_shutdown(1);
  machine.finish_all_writes();
  machine.restart_and_start();
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  finish();
  EXPECT_EQ(in_isr_of(1), 0U);
}

TEST_F(LeaderMoves, ReplacingAStoppingLeaderIsNoSuccessOfAPreferredElection) {
  start(200);
  expire({1});
  finish();
  begin_shutdown(2);
  EXPECT_EQ(elect(), 0U);
}

TEST_F(LeaderMoves, AStoppingFollowerDoesNotFreezeItsIsrs) {
  start(200);
  begin_shutdown(1);
  const auto replace_isr = [&](std::int32_t index) {
    return machine.asked<AlterPartitionResponse>(new_isr("t", index, {2, 1})).topics[0].partitions[0].error_code;
  };
  EXPECT_EQ(replace_isr(598), ErrorCode::none);
  finish();
  EXPECT_EQ(replace_isr(1), ErrorCode::ineligible_replica) << "it has left this ISR";
}

TEST_F(LeaderMoves, TheMovesOfAReassignmentEndAtRegularTimesAndOtherIsrsChangeAtOnce) {
  machine.config.linger_ms = 6000;  // no more than the default counts
  start(1);
  create_topic("moving", 3, {1});
  AlterPartitionReassignmentsRequest moves;
  auto& topic = moves.topics.push_back(arena, {.name = "moving"});
  const std::vector target{NodeId{2}};
  for (const std::int32_t index : {0, 1, 2})
    topic.partitions.push_back(arena, {.partition_index = PartitionIndex{index}}).replicas = std::span(target);
  ASSERT_EQ(machine.asked<AlterPartitionReassignmentsResponse>(moves).error_code, ErrorCode::none);
  const auto ms_until_answered = [&](const AlterPartitionRequest& request) {
    constexpr std::uint32_t connection = 9;
    machine.ask(connection, request);
    std::int64_t ms = 0;
    for (finish(); !machine.answered(connection) && ms < 1000; ++ms, finish()) machine.advance_time_ms(1);
    EXPECT_TRUE(machine.answer<AlterPartitionResponse>(connection).has_value());
    return ms;
  };
  EXPECT_LE(ms_until_answered(new_isr("moving", 0, {1, 2})), 50);
  EXPECT_EQ(ms_until_answered(new_isr("t", 0, {1, 2})), 0);
  EXPECT_EQ(ms_until_answered(new_isr("moving", 1, {1, 2})), 50);
  machine.advance_time_ms(30);
  EXPECT_EQ(ms_until_answered(new_isr("moving", 2, {1, 2})), 20);
  EXPECT_TRUE(image().topics().reassigning().empty());
}

class MovesWithAndWithoutElr : public LeaderMoves, public ::testing::WithParamInterface<bool> {
 protected:
  MovesWithAndWithoutElr() : LeaderMoves(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(Both, MovesWithAndWithoutElr, ::testing::Bool());

TEST_P(MovesWithAndWithoutElr, ABrokerThatIsFencedDuringAnothersShutdownCanLeadAgain) {
  start(200);
  ASSERT_EQ(image().features().elr_enabled(), GetParam());
  expire({3});
  finish();
  begin_shutdown(1);
  expire({2});
  finish();
  beat(2);
  finish();
  EXPECT_EQ(led_by(2), 600U);
}

}  // namespace
}  // namespace hayward::core
