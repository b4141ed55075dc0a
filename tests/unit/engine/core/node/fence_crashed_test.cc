// What the controller does with evidence that a broker has crashed.
#include "engine/core/node/report.h"
#include "tests/unit/engine/core/node/broker_slices.h"

namespace hayward::core {
namespace {

class FenceCrashed : public BrokerSlices {
 protected:
  FenceCrashed() {
    start_brokers(3);
    create_topic("t", 12, {1, 2, 3});
  }
  BrokerCrashed evidence(std::int32_t id) {
    return {machine.node().view().epoch, {NodeId{id}, broker(id).epoch}, machine.now().mono, {}, 9092};
  }
  bool fences(const BrokerCrashed& crashed) {
    machine.step(crashed);
    finish();
    return broker(crashed.broker.id.value).fenced;
  }
};

TEST_F(FenceCrashed, ThePartitionsThatItLedComeFirst) {
  machine.step(evidence(1));
  for (int steps = 0; led_by(1) > 0 && steps < 100; ++steps) run_slice();
  EXPECT_EQ(in_isr_of(1), 8u);
  finish();
  EXPECT_EQ(in_isr_of(1), 0u);
  EXPECT_TRUE(broker(1).fenced);
  const Offset end = machine.disk.end();
  expire({1});
  EXPECT_EQ(machine.disk.end(), end) << "the end of the lease changes nothing more";
}

TEST_F(FenceCrashed, OutdatedEvidenceIsIgnored) {
  BrokerCrashed other_leader = evidence(1), other_process = evidence(1);
  --other_leader.controller_epoch.value;
  --other_process.broker.epoch.value;
  EXPECT_FALSE(fences(other_leader));
  EXPECT_FALSE(fences(other_process));
  const BrokerCrashed before_heartbeat = evidence(1);
  machine.advance_time_ms(1);
  beat(1);
  EXPECT_FALSE(fences(before_heartbeat));
}

TEST_F(FenceCrashed, OnlyANewHeartbeatUnfencesAndThenOnlyTheLeaseCounts) {
  ASSERT_TRUE(fences(evidence(1)));
  EXPECT_TRUE(beat(1).is_fenced);
  machine.advance_time_ms(1);
  EXPECT_FALSE(beat(1).is_fenced);
  EXPECT_EQ(register_broker(1, 50).error_code, ErrorCode::duplicate_broker_registration);
  EXPECT_FALSE(fences(evidence(1)));
  const Report report = machine.node().report(machine.now());
  EXPECT_EQ(report.early_fences, 1u);
  EXPECT_EQ(report.mistaken_fences, 1u);
  expire({1});
  finish();
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(FenceCrashed, OnlyAProcessWithTheSameDirectoriesRegistersAtOnce) {
  ASSERT_TRUE(fences(evidence(1)));
  BrokerRegistrationRequest twin = registration(9, 50);
  twin.broker_id = NodeId{1};
  EXPECT_EQ(machine.asked<BrokerRegistrationResponse>(twin).error_code, ErrorCode::duplicate_broker_registration);
  EXPECT_EQ(register_broker(1, 51).error_code, ErrorCode::none);

  BrokerCrashed only_absent = evidence(2);
  only_absent.refusing_port = 0;
  ASSERT_TRUE(fences(only_absent));
  EXPECT_EQ(register_broker(2, 52).error_code, ErrorCode::duplicate_broker_registration);
}

// Invariant L12 in docs/internals/invariants.md.
TEST_F(FenceCrashed, TheLastReplicaInSyncIsLeftToItsLease) {
  create_topic("pair", 2, {1, 2});
  create_topic("single", 1, {1});
  const BrokerCrashed first = evidence(1), second = evidence(2);
  machine.step(first);
  EXPECT_FALSE(fences(second));
  EXPECT_TRUE(broker(1).fenced) << "a partition with one replica is no obstacle";
  EXPECT_EQ(partition("pair", 0).leader, NodeId{2});
  EXPECT_EQ(partition("pair", 1).leader, NodeId{2});
  expire({2});
  finish();
  EXPECT_TRUE(broker(2).fenced);
}

class FenceCrashedInSteps : public FenceCrashed {
 protected:
  FenceCrashedInSteps() {
    machine.config.partitions_per_scan = 2;
    machine.restart_and_start();
    finish();
  }
  std::uint64_t early_fences() { return machine.node().report(machine.now()).early_fences; }
};

TEST_F(FenceCrashedInSteps, TheDecisionOnManyReplicasTakesSeveralSteps) {
  machine.step(evidence(1));
  int steps = 1;
  for (; early_fences() == 0 && steps < 100; ++steps) machine.step(Tick{});
  EXPECT_EQ(steps, 6);
  finish();
  EXPECT_TRUE(broker(1).fenced);
}

TEST_F(FenceCrashedInSteps, AHeartbeatDisprovesEvidenceThatWaits) {
  machine.step(evidence(1));
  machine.step(
      BrokerContacts{machine.node().view().epoch, {{evidence(1).broker, machine.now().mono + ms_to_ns(1), no_offset}}});
  finish();
  EXPECT_FALSE(broker(1).fenced);
}

TEST_F(FenceCrashedInSteps, TheDecisionBeginsAgainIfASuccessorLeaves) {
  create_topic("pair", 1, {1, 2});
  create_topic("later", 6, {1, 3});
  machine.step(evidence(1));
  for (int steps = 0; steps < 7; ++steps) machine.step(Tick{});  // past "pair"
  ASSERT_EQ(early_fences(), 0u);
  expire({2});
  finish();
  EXPECT_FALSE(broker(1).fenced);
  EXPECT_EQ(partition("pair", 0).leader, NodeId{1});
}

TEST_F(FenceCrashed, AnUncleanElectionWaitsForTheLease) {
  machine.config.static_configs["unclean.leader.election.enable"] = "true";
  machine.restart_and_start();
  finish();
  create_topic("pair", 1, {1, 2});
  ASSERT_TRUE(fences(evidence(2))) << "all replicas are in sync";
  EXPECT_EQ(register_broker(2, 50).error_code, ErrorCode::duplicate_broker_registration);
  machine.advance_time_ms(1);
  beat(2);
  EXPECT_FALSE(fences(evidence(1)));
  EXPECT_EQ(partition("pair", 0).leader, NodeId{1});
  expire({1});
  finish();
  EXPECT_EQ(partition("pair", 0).leader, NodeId{2});
}

}  // namespace
}  // namespace hayward::core
