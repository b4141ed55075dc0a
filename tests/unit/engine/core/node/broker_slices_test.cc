// One event may change only a limited number of partitions. If a broker has more partitions, the controller fences,
// drains or unfences it in slices, and handles other requests between them. During this time, a leaving broker becomes
// neither a leader nor an ISR member.
#include "tests/unit/engine/core/node/broker_slices.h"

#include <gtest/gtest.h>

#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"

namespace hayward::core {
namespace {

TEST_F(BrokerSlices, TheFenceRecordComesAfterAllPartitionChanges) {
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  expire({1});
  EXPECT_EQ(in_isr_of(1), 10u) << "the event itself changes no partition";
  std::string first = run_slice();
  EXPECT_EQ(changes_in(first), slice);
  EXPECT_EQ(first.find("BrokerRegistrationChange"), std::string::npos);
  EXPECT_EQ(in_isr_of(1), 6u);
  EXPECT_EQ(changes_in(run_slice()), slice);
  const std::string last = run_slice();
  EXPECT_EQ(changes_in(last), 2u);
  EXPECT_GT(last.rfind("BrokerRegistrationChange"), last.rfind("PartitionChange"));
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_EQ(in_isr_of(1), 0u);
  EXPECT_EQ(run_slice(), "");
}

TEST_F(BrokerSlices, AFenceThatFitsIntoOneBatchIsNotDivided) {
  machine.config.records_per_whole_fence = WorkLimits{}.records_per_whole_fence;
  machine.restart_and_start();
  start_brokers(3);
  create_topic("t", 9999, {1, 2, 3});
  finish();
  expire({1});
  const std::string batch = run_slice();
  EXPECT_EQ(changes_in(batch), 9999U);
  EXPECT_NE(batch.find("BrokerRegistrationChange"), std::string::npos);
}

TEST_F(BrokerSlices, AFewPartitionsAreChangedImmediately) {
  start_brokers(3);
  create_topic("t", static_cast<std::int32_t>(slice), {1, 2, 3});
  expire({1});
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_EQ(in_isr_of(1), 0u);
}

TEST_F(BrokerSlices, ALeavingBrokerBecomesNeitherLeaderNorIsrMember) {  // cases.md row 14
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  expire({1});
  run_slice();
  ASSERT_FALSE(broker(1).fenced);
  create_topic("new", 3, {1, 2, 3});
  for (std::int32_t i = 0; i < 3; ++i) {
    EXPECT_NE(partition("new", i).leader, NodeId{1});
    EXPECT_FALSE(partition("new", i).in_isr(NodeId{1}));
  }
  const Partition& changed = partition("t", 1);
  ASSERT_FALSE(changed.in_isr(NodeId{1}));
  AlterPartitionRequest request;
  request.broker_id = changed.leader;
  request.broker_epoch = broker(changed.leader.value).epoch;
  auto& topic = request.topics.push_back(arena);
  topic.topic_id = image().topics().find("t")->id;
  auto& data = topic.partitions.push_back(arena);
  data.partition_index = PartitionIndex{1};
  data.leader_epoch = changed.leader_epoch;
  data.partition_epoch = changed.partition_epoch;
  for (const std::int32_t id : {1, 2, 3}) data.new_isr_with_epochs.push_back(arena, {NodeId{id}, broker(id).epoch});
  EXPECT_EQ(machine.asked<AlterPartitionResponse>(request).topics[0].partitions[0].error_code,
            ErrorCode::ineligible_replica);
  finish();
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(BrokerSlices, HeartbeatsAreAnsweredBetweenSlices) {  // cases.md row 19
  start_brokers(3);
  create_topic("t", 20, {1, 2, 3});
  expire({1});
  run_slice();
  machine.ask(7, heartbeat(2));
  EXPECT_TRUE(machine.answered(7)) << "without waiting for the commit of the slices";
  machine.ask(8, heartbeat(1));
  const auto own = machine.answer<BrokerHeartbeatResponse>(8);
  ASSERT_TRUE(own.has_value());
  EXPECT_FALSE(own->is_fenced) << "there is no fence record yet";
  EXPECT_FALSE(own->should_shut_down);
  EXPECT_TRUE(std::ranges::none_of(machine.effects(), [](const Effect& e) {
    return std::holds_alternative<GrantLease>(e);
  })) << "the broker gets its next lease after it was fenced";
  EXPECT_EQ(register_broker(1, 99).error_code, ErrorCode::duplicate_broker_registration)
      << "the old broker is not fenced yet";
  finish();
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_EQ(register_broker(1, 99).error_code, ErrorCode::none);
}

TEST_F(BrokerSlices, TwoBrokersCanBeFencedAtTheSameTime) {  // cases.md row 8
  start_brokers(3);
  create_topic("t", 12, {1, 2, 3});
  const std::size_t before = machine.disk.batches.size();
  expire({1});
  run_slice();
  expire({2});
  finish();
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_TRUE(broker(2).fenced);
  for (std::int32_t i = 0; i < 12; ++i) {
    EXPECT_EQ(partition("t", i).leader, NodeId{3});
    EXPECT_EQ(partition("t", i).isr().size(), 1u);
  }
  bool after_both = false;
  for (std::size_t i = before + 2; i < machine.disk.batches.size(); ++i) {
    const std::string records = describe_batch(machine.disk.batches[i]->bytes);
    after_both = true;
    EXPECT_EQ(records.find("leader 1"), std::string::npos) << records;
    EXPECT_EQ(records.find("leader 2"), std::string::npos) << records;
  }
  EXPECT_TRUE(after_both);
}

TEST_F(BrokerSlices, ARepeatedExpiryChangesNothing) {  // cases.md row 32
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  expire({1});
  finish();
  const Offset end = machine.disk.end();
  expire({1});
  finish();
  EXPECT_EQ(machine.disk.end(), end);
}

TEST_F(BrokerSlices, LaterRecordsDoNotDelayAControlledShutdown) {  // cases.md row 10
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  EXPECT_TRUE(broker(1).in_controlled_shutdown) << "immediately";
  run_slice();
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down) << "some partitions are left";
  finish();
  EXPECT_EQ(in_isr_of(1), 0u);
  const Offset drained{machine.disk.end().value - 1};
  create_topic("later", 1, {2, 3});
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down) << "the other brokers have not read the changes yet";
  for (const std::int32_t id : {2, 3}) {
    BrokerHeartbeatRequest request = heartbeat(id);
    request.current_metadata_offset = drained;
    machine.asked<BrokerHeartbeatResponse>(request);
  }
  EXPECT_TRUE(request_controlled_shutdown(1).should_shut_down) << "later records do not delay the shutdown";
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(BrokerSlices, AControlledShutdownContinuesAfterAFailover) {  // cases.md row 19
  start_brokers(3);
  create_topic("t", 20, {1, 2, 3});
  request_controlled_shutdown(1);
  run_slice();
  run_slice();
  machine.flush();
  run_slice();  // the records of this slice are not flushed, so the restart loses them
  machine.restart_and_start();
  EXPECT_TRUE(broker(1).in_controlled_shutdown);
  EXPECT_EQ(in_isr_of(1), 12u);
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  finish();
  EXPECT_EQ(in_isr_of(1), 0u);
  for (const std::int32_t id : {2, 3}) beat(id);
  EXPECT_TRUE(request_controlled_shutdown(1).should_shut_down);
}

TEST_F(BrokerSlices, ABrokerInControlledShutdownWithoutHeartbeatsIsFenced) {
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  request_controlled_shutdown(1);
  run_slice();
  expire({1});
  finish();
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_EQ(in_isr_of(1), 0u);
}

TEST_F(BrokerSlices, TheUnfenceRecordComesBeforeTheNewLeaders) {
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  expire({1, 2, 3});
  finish();
  ASSERT_EQ(image().topics().leaderless().size(), 10u);
  std::size_t could_lead = in_isr_of(1);
  ASSERT_GT(could_lead, 0u);
  EXPECT_FALSE(beat(1).is_fenced);
  EXPECT_FALSE(broker(1).fenced);
  EXPECT_EQ(led_by(1), 0u);
  finish();
  EXPECT_EQ(led_by(1), could_lead);
}

TEST_F(BrokerSlices, ANewControllerElectsTheLeadersThatAreStillMissing) {
  start_brokers(3);
  create_topic("t", 30, {1, 2, 3});
  expire({1, 2, 3});
  finish();
  const std::size_t could_lead = in_isr_of(1);
  ASSERT_GT(could_lead, slice);
  beat(1);
  run_slice();
  machine.restart_and_start();
  finish();
  EXPECT_EQ(led_by(1), could_lead);
}

TEST_F(BrokerSlices, ABrokerCanShutDownAlthoughItIsTheOnlyIsrMember) {
  start_brokers(2);
  create_topic("t", 10, {1});
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  finish();
  EXPECT_EQ(in_isr_of(1), 10u) << "C3";
  beat(2);
  EXPECT_TRUE(request_controlled_shutdown(1).should_shut_down);
  EXPECT_TRUE(broker(1).fenced);
  EXPECT_TRUE(request_controlled_shutdown(1).should_shut_down);
  EXPECT_EQ(register_broker(1, 99).error_code, ErrorCode::none) << "the stopping process no longer has a lease";
}

TEST_F(BrokerSlices, SlicesWaitWhileManyRecordsAreUncommitted) {
  start_brokers(3);
  create_topic("t", 400, {1, 2, 3});
  expire({1});
  machine.advance_time_ms(0);
  EXPECT_GT(in_isr_of(1), 0u);
  EXPECT_LE(in_isr_of(1), 400u - 40 * slice);
  machine.advance_time_ms(0);
  EXPECT_FALSE(broker(1).fenced);
  finish();
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(BrokerSlices, AStopCancelsTheRemainingSlices) {
  start_brokers(3);
  create_topic("t", 10, {1, 2, 3});
  expire({1});
  machine.step(Stop{});
  finish();
  EXPECT_FALSE(broker(1).fenced) << "the next active controller starts the work again";
}

// Broker 1 is alone in the ISRs. Broker 2 is in the ELRs, and broker 3 lacks records.
class SlicesWithElr : public BrokerSlices, public testing::WithParamInterface<bool> {
 protected:
  SlicesWithElr() : BrokerSlices({.bootstrap_features = true}) {
    start_brokers(3);
    create_topic("t", last + 1, {1, 2, 3});
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {.resource_type = 2, .resource_name = "t"})
        .configs.push_back(arena, {.name = "min.insync.replicas", .value = "2"});
    machine.asked<IncrementalAlterConfigsResponse>(request);
    for (const std::int32_t id : {3, 2}) {
      expire({id});
      finish();
      beat(id);
      finish();
    }
  }
  void reassign(const std::vector<NodeId>& target) {
    AlterPartitionReassignmentsRequest request;
    request.topics.push_back(arena, {.name = "t"})
        .partitions.push_back(arena, {.partition_index = PartitionIndex{last}, .replicas = Array<NodeId>(target)});
    machine.ask(7, request);
  }
  // The parameter says whether broker 1 stops or is fenced.
  void begin_to_leave() {
    if (GetParam()) request_controlled_shutdown(1);
    else expire({1});
    run_slice();
    ASSERT_EQ(partition("t", last).leader, NodeId{1});
  }

  static constexpr std::int32_t last = 32;  // has the replicas 3, 1 and 2
};

TEST_P(SlicesWithElr, AnElectionBetweenSlicesTakesTheEligibleReplica) {
  begin_to_leave();
  ElectLeadersRequest request;
  request.timeout_ms = 30'000;
  request.topic_partitions = {};
  request.topic_partitions.push_back(arena, {.topic = "t"}).partitions.push_back(arena, PartitionIndex{last});
  machine.ask(7, request);
  EXPECT_EQ(partition("t", last).leader, NodeId{2});
  EXPECT_TRUE(partition("t", last).in_elr(NodeId{1}));
  finish();
  EXPECT_EQ(led_by(2), last + 1u);
}

TEST_P(SlicesWithElr, AReassignmentBetweenSlicesDoesNotCompleteOnTheLeavingBroker) {
  begin_to_leave();
  reassign({NodeId{1}});
  finish();
  EXPECT_TRUE(partition("t", last).is_reassigning());
  EXPECT_EQ(led_by(2), last + 1u);
}

INSTANTIATE_TEST_SUITE_P(StoppedOrFenced, SlicesWithElr, testing::Bool());

}  // namespace
}  // namespace hayward::core
