// A demoted broker hands its leaderships over in steps, and the event log tells of marks.
#include "engine/core/marks.h"

#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_configs_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class MarksOfBrokers : public BrokerSlices {
 protected:
  static constexpr std::int32_t period_s = 5;

  void start(bool rebalances) {
    machine.config.auto_leader_rebalance_enable = rebalances;
    machine.config.leader_imbalance_check_interval_s = period_s;
    machine.restart_and_start();
    start_brokers(2);
  }
  // A null value deletes the config.
  void configure(std::string_view name, std::optional<std::string_view> value = "true") {
    IncrementalAlterConfigsRequest request;
    auto& cluster = request.resources.push_back(arena, {4, ""});
    cluster.configs.push_back(arena, {name, static_cast<std::int8_t>(value ? 0 : 1), value});
    ASSERT_EQ(machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
  }
  void broker_2_catches_up(std::int32_t index) {
    AlterPartitionRequest request;
    request.broker_id = NodeId{1};
    request.broker_epoch = broker(1).epoch;
    auto& topic = request.topics.push_back(arena);
    topic.topic_id = image().topics().find("t")->id;
    auto& item = topic.partitions.push_back(arena);
    item.partition_index = PartitionIndex{index};
    item.leader_epoch = partition("t", index).leader_epoch;
    item.partition_epoch = partition("t", index).partition_epoch;
    for (const std::int32_t id : {1, 2}) item.new_isr_with_epochs.push_back(arena, {NodeId{id}, broker(id).epoch});
    ASSERT_EQ(machine.asked<AlterPartitionResponse>(request).topics[0].partitions[0].error_code, ErrorCode::none);
  }
  void pass_s(std::int32_t seconds) {
    for (std::int32_t i = 0; i < seconds; ++i) {
      machine.advance_time_ms(1000);
      finish();
    }
  }
  // The events about marks since the last call, without their callers and offsets.
  std::vector<std::string> mark_events() {
    finish();
    std::vector<std::string> lines;
    for (const auto& line : machine.node().take_events(mono_never, SIZE_MAX)) {
      if (!line.kind.ends_with("mark")) continue;
      lines.push_back((line.level == LogLevel::warn ? "WARN " : "") + line.text.substr(0, line.text.find("; ")));
    }
    return lines;
  }
};

TEST_F(MarksOfBrokers, TheHandOverGoesInSlicesAndContinuesAfterAFailover) {
  start(false);
  create_topic("t", 40, {1, 2});
  finish();
  configure("hayward.demote.1");
  const std::size_t before = led_by(1);
  EXPECT_EQ(changes_in(run_slice()), slice);
  machine.flush();
  ASSERT_EQ(led_by(1), before - slice);
  ASSERT_GT(led_by(1), slice);
  machine.restart_and_start();
  finish();
  EXPECT_EQ(led_by(1), 0u);
  EXPECT_EQ(in_isr_of(1), 40u);
}

TEST_F(MarksOfBrokers, AReplicaThatJoinsLaterTakesOverWithoutRebalancing) {
  start(false);
  create_topic("t", 10, {1, 2});
  configure("hayward.demote.1");
  expire({2});
  pass_s(3);
  ASSERT_EQ(led_by(1), 10u);
  beat(2);
  pass_s(3);
  EXPECT_EQ(led_by(1), 10u) << "broker 2 is not in sync";
  for (const std::int32_t index : {9, 0}) {
    broker_2_catches_up(index);
    pass_s(1);
    EXPECT_EQ(partition("t", index).leader, NodeId{2});
  }
}

TEST_F(MarksOfBrokers, LeadershipsReturnOnlyAfterTheMarkIsRemoved) {
  start(true);
  configure("hayward.demote.1");
  create_topic("t", 10, {1, 2});
  EXPECT_EQ(led_by(1), 0u);
  pass_s(2 * period_s);
  EXPECT_EQ(partition("t", 0).leader_epoch, LeaderEpoch{0});
  configure("hayward.demote.1", std::nullopt);
  pass_s(period_s);
  EXPECT_EQ(led_by(1), 5u);
}

TEST_F(MarksOfBrokers, AnIdleClusterIsNotScannedEvenIfAllBrokersAreDemoted) {
  start(false);
  const auto steps_in_a_minute = [&] {
    pass_s(3);
    std::size_t steps = 0;
    machine.before_step = [&] { ++steps; };
    pass_s(60);
    machine.before_step = {};
    return steps;
  };
  configure("hayward.demote.1");
  configure("hayward.demote.2");
  const std::size_t without_partitions = steps_in_a_minute();
  create_topic("t", 400, {1, 2});
  EXPECT_LT(steps_in_a_minute(), without_partitions + 400 / slice) << "these are the steps of one scan";
  EXPECT_EQ(image().topics().imbalanced().size(), 0u);

  configure("hayward.demote.2", std::nullopt);
  pass_s(3);
  EXPECT_EQ(led_by(1), 0u);
}

TEST_F(MarksOfBrokers, AManualAssignmentMayNameADrainingBroker) {
  start(false);
  configure("hayward.drain.1");
  create_topic("t", 1, {1});
  EXPECT_EQ(led_by(1), 1u);
}

TEST_F(MarksOfBrokers, EventsTellOfMarksThatAreSetRemovedInheritedAndLost) {
  using Events = std::vector<std::string>;
  start(false);
  configure("hayward.demote.1");
  EXPECT_EQ(mark_events(),
            Events{"broker 1 got the mark hayward.demote.1, so it leads only where no other replica can"});
  configure("hayward.demote.1", "another value");
  configure("hayward.drain.2", std::nullopt);
  configure("hayward.drain.x");
  configure(moving_mark);
  EXPECT_EQ(mark_events(), Events{});
  configure("hayward.demote.1", std::nullopt);
  EXPECT_EQ(mark_events(), Events{"the mark hayward.demote.1 of broker 1 was removed"});

  configure("hayward.drain.7");
  mark_events();
  register_broker(7, 7);
  register_broker(8, 8);
  EXPECT_EQ(mark_events(),
            Events{"WARN broker 7 registered with the mark hayward.drain.7, so it gets no new partitions while enough "
                   "other brokers exist: if that is not wanted, run `hayward replicas restore 7`"});

  AlterConfigsRequest request;
  request.resources.push_back(arena, {4, ""}).configs.push_back(arena, {"min.insync.replicas", "1"});
  ASSERT_EQ(machine.asked<AlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
  const std::string reason = ", because AlterConfigs deletes all cluster-wide configs that it does not name: ";
  EXPECT_EQ(mark_events(), (Events{"WARN broker 7 lost the mark hayward.drain.7" + reason +
                                       "to set it again, run `hayward replicas drain 7`",
                                   "WARN the cluster lost the mark hayward.moving" + reason +
                                       "look for throttles with `hayward replicas status`"}));
}

}  // namespace
}  // namespace hayward::core
