// A demoted broker hands its leaderships over, and the event log tells of marks.
#include "engine/core/marks.h"

#include "schemas/messages/alter_configs_request.h"
#include "schemas/messages/alter_configs_response.h"
#include "schemas/messages/alter_partition_request.h"
#include "schemas/messages/alter_partition_response.h"
#include "schemas/messages/envelope_request.h"
#include "schemas/messages/envelope_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "schemas/messages/unregister_broker_request.h"
#include "schemas/messages/unregister_broker_response.h"
#include "tests/unit/engine/core/node/broker_slices.h"
#include "tests/unit/engine/core/node/envelope.h"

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
  machine.config.partitions_per_scan = slice;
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
  pass_s(10);
  EXPECT_EQ(led_by(1), 0u);
}

TEST_F(MarksOfBrokers, AManualAssignmentMayNameADrainingBroker) {
  start(false);
  configure("hayward.drain.1");
  create_topic("t", 1, {1});
  EXPECT_EQ(led_by(1), 1u);
}

TEST_F(MarksOfBrokers, AManualAssignmentKeepsADemotedBrokerInItsPlace) {
  start(false);
  configure("hayward.demote.1");
  create_topic("t", 1, {1, 2});
  EXPECT_EQ(partition("t", 0).replicas()[0], NodeId{1});
  EXPECT_EQ(partition("t", 0).leader, NodeId{2});
}

TEST_F(MarksOfBrokers, EventsTellOfMarksThatAreSetRemovedInheritedAndLost) {
  using Events = std::vector<std::string>;
  start(false);
  configure("hayward.demote.1");
  EXPECT_EQ(mark_events(),
            Events{"broker 1 got the mark hayward.demote.1, so it leads only where no other replica can"});
  configure("hayward.demote.1", "another value");
  configure("hayward.drain.2", std::nullopt);
  configure("hayward.moving");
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

// Broker 1 has both marks and the cordon of a drain, and broker 2 is demoted.
class MarksAtUnregistration : public MarksOfBrokers {
 protected:
  using Texts = std::vector<std::string>;

  MarksAtUnregistration() {
    start(false);
    for (const char* name : {"hayward.drain.1", "hayward.demote.1", "hayward.demote.2"}) configure(name);
    cordon("*");
    mark_events();
  }
  // Only a broker can set a cordon.
  void cordon(std::string_view directories) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {4, "1"}).configs.push_back(arena, {"cordoned.log.dirs", 0, directories});
    const Buffer data = inner(request), user = principal(), address(4, std::byte{10});
    machine.asked<EnvelopeResponse>(EnvelopeRequest{data, Bytes(user), address});
    ASSERT_NE(image().configs().value(ConfigResourceType::broker, "1", "cordoned.log.dirs"), nullptr);
  }
  ErrorCode unregister(std::int32_t id) {
    machine.ask(7, UnregisterBrokerRequest{NodeId{id}});
    finish();
    return machine.answer<UnregisterBrokerResponse>(7).value().error_code;
  }
  Texts marks_and_cordons() {
    Texts names;
    for (const char* node : {"", "1"}) {
      for (const auto& [name, value] : image().configs().of(ConfigResourceType::broker, node))
        if (name != "min.insync.replicas") names.push_back(name);
    }
    return names;
  }

  const Texts all{"hayward.demote.1", "hayward.demote.2", "hayward.drain.1", "cordoned.log.dirs"};
  const Texts of_broker_2{"hayward.demote.2"};
  const std::string reason = " was removed, because the broker is unregistered, and a new one may get its id";
  const Texts removals{"the cordon of the drain of broker 1" + reason, "the mark hayward.drain.1 of broker 1" + reason,
                       "the mark hayward.demote.1 of broker 1" + reason};
};

TEST_F(MarksAtUnregistration, TheyEndInTheSameBatchAndTheNextBrokerInheritsNothing) {
  expire({1});
  ASSERT_EQ(unregister(1), ErrorCode::none);
  const std::string batch = describe_batch(machine.disk.batches.back()->bytes);
  for (const char* part : {"cordoned.log.dirs=null", "hayward.drain.1=null", "hayward.demote.1=null", "Unregister"})
    EXPECT_NE(batch.find(part), std::string::npos) << batch;
  EXPECT_EQ(marks_and_cordons(), of_broker_2);
  EXPECT_EQ(mark_events(), removals);
  ASSERT_EQ(register_broker(1, 11).error_code, ErrorCode::none);
  EXPECT_EQ(mark_events(), Texts{});
}

TEST_F(MarksAtUnregistration, ADrainedBrokerLosesThemAlsoWhileItRuns) {
  ASSERT_EQ(unregister(1), ErrorCode::none);
  EXPECT_EQ(marks_and_cordons(), of_broker_2);
}

TEST_F(MarksAtUnregistration, ADeadBrokerLosesThemInTheMiddleOfItsDrainButKeepsItsReplicas) {
  create_topic("t", 2, {1, 2});
  expire({1});
  ASSERT_EQ(unregister(1), ErrorCode::none);
  EXPECT_EQ(marks_and_cordons(), of_broker_2);
  EXPECT_EQ(image().topics().replica_of(NodeId{1}).size(), 2u);
}

TEST_F(MarksAtUnregistration, InSlicesTheyEndWithTheLastOne) {
  create_topic("t", 40, {1, 2});
  finish();
  request_controlled_shutdown(1);
  machine.ask(7, UnregisterBrokerRequest{NodeId{1}});
  std::size_t slices = 0;
  for (; image().cluster().broker(NodeId{1}) != nullptr && slices < 100; ++slices) {
    EXPECT_EQ(marks_and_cordons(), all);
    run_slice();
    machine.flush();
  }
  EXPECT_GT(slices, 1u);
  EXPECT_EQ(marks_and_cordons(), of_broker_2);
  EXPECT_EQ(mark_events(), removals);
}

TEST_F(MarksAtUnregistration, AnActiveBrokerWithReplicasKeepsThem) {
  create_topic("t", 10, {1, 2});
  ASSERT_EQ(unregister(1), ErrorCode::none);
  EXPECT_EQ(marks_and_cordons(), all);
  const std::string why =
      ", because it was unregistered while it was active and had replicas: to remove the mark, run `hayward replicas "
      "restore 1`";
  EXPECT_EQ(mark_events(),
            (Texts{"broker 1 keeps the mark hayward.drain.1" + why, "broker 1 keeps the mark hayward.demote.1" + why}));
  EXPECT_EQ(unregister(1), ErrorCode::broker_id_not_registered);
  ASSERT_EQ(register_broker(1, 11).error_code, ErrorCode::none);
  EXPECT_EQ(marks_and_cordons(), all) << "neither a failed request nor a registration proves that they are outdated";
  EXPECT_EQ(mark_events().size(), 2u) << "the registration warns of both marks";
}

TEST_F(MarksAtUnregistration, ARestartKeepsThemAlsoWithANewDisk) {
  for (const std::int32_t disk : {1, 99}) {
    expire({1});
    auto request = registration(1, 100 + static_cast<std::uint64_t>(disk));
    request.log_dirs = {};
    request.log_dirs.push_back(arena, dir(disk));
    ASSERT_EQ(machine.asked<BrokerRegistrationResponse>(request).error_code, ErrorCode::none);
    beat(1);
    EXPECT_EQ(marks_and_cordons(), all);
  }
}

TEST_F(MarksAtUnregistration, ACordonOfSingleDirectoriesStays) {
  cordon("/data/a");
  ASSERT_EQ(unregister(1), ErrorCode::none);
  EXPECT_EQ(marks_and_cordons(), (Texts{"hayward.demote.2", "cordoned.log.dirs"}));
}

TEST_F(MarksAtUnregistration, ACordonWithoutADrainStays) {
  configure("hayward.drain.1", std::nullopt);
  ASSERT_EQ(unregister(1), ErrorCode::none);
  EXPECT_EQ(marks_and_cordons(), (Texts{"hayward.demote.2", "cordoned.log.dirs"}));
}

}  // namespace
}  // namespace hayward::core
