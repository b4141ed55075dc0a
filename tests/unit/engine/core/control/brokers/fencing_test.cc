// Fencing of brokers whose leases expire, also after a failover and after a pause of the controller.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/unit/engine/core/control/brokers/test_controller.h"

namespace hayward::core {
namespace {

TEST(Fencing, ABrokerWithoutHeartbeatsIsFencedAfterItsSessionTimeout) {
  TestController controller;
  controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  controller.advance_time_ms(2000);
  controller.handle(controller.heartbeat(2));
  EXPECT_EQ(controller.advance_time_ms(7000), Ids{});
  EXPECT_EQ(controller.advance_time_ms(15), Ids{1});
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [2] leader 2", "BrokerRegistrationChange v0 1 fence"}));
}

TEST(Fencing, BrokersThatExpireTogetherDoNotBecomeLeaders) {  // cases.md row 8; KAFKA-13173
  TestController controller;
  for (const std::int32_t id : {1, 2, 3}) controller.start_broker(id);
  controller.add_topic("t1", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  controller.advance_time_ms(2000);
  controller.handle(controller.heartbeat(3));
  EXPECT_EQ(controller.advance_time_ms(7020), (Ids{1, 2}));
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [3] leader 3", "BrokerRegistrationChange v0 1 fence",
                                     "BrokerRegistrationChange v0 2 fence"}))
      << "no record elects a broker that is fenced in the same batch";
}

TEST(Fencing, TheLeaderStaysInTheIsrIfAllMembersExpireTogether) {
  TestController controller;
  for (const std::int32_t id : {1, 2, 3}) controller.start_broker(id);
  controller.add_topic("t1", {.replicas = {1, 2, 3}, .isr = {3, 2, 1}, .leader = 2});
  EXPECT_EQ(controller.advance_time_ms(9020), (Ids{1, 2, 3}));
  EXPECT_EQ(controller.lines[0], "Change t1-0 isr [2] leader -1");
  controller.handle(controller.heartbeat(1));
  EXPECT_EQ(controller.partition("t1").leader, no_node) << "broker 1 may lack records that broker 2 has";
  controller.handle(controller.heartbeat(2));
  EXPECT_EQ(controller.partition("t1").leader, NodeId{2});
}

TEST(Fencing, TheLeaseOfAFencedBrokerExpiresToo) {
  TestController controller;
  controller.register_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = true;
  controller.handle(heartbeat);
  EXPECT_EQ(controller.advance_time_ms(9020), Ids{1});
  EXPECT_EQ(controller.lines, Lines{"BrokerRegistrationChange v0 1 fence"});
  EXPECT_EQ(controller.advance_time_ms(60'000), Ids{});
}

TEST(Fencing, AHeartbeatUnfencesTheBrokerAgain) {
  TestController controller;
  controller.start_broker(1);
  EXPECT_EQ(controller.advance_time_ms(9020), Ids{1});
  EXPECT_FALSE(controller.handle(controller.heartbeat(1)).is_fenced);
  EXPECT_EQ(controller.advance_time_ms(8000), Ids{}) << "the broker has a new lease";
}

// cases.md row 4; KAFKA-18138, KAFKA-19130; invariant L3: a failover loses the leases, so the new controller grants new
// ones.
TEST(Fencing, ANewControllerGrantsLeasesOnlyToUnfencedBrokers) {
  TestController controller;
  controller.start_broker(1);
  controller.register_broker(2);
  auto heartbeat = controller.heartbeat(2);
  heartbeat.want_fence = true;
  controller.handle(heartbeat);
  controller.advance_time_ms(5000);
  controller.fail_over();
  EXPECT_TRUE(controller.leases.find(NodeId{1}));
  EXPECT_FALSE(controller.leases.find(NodeId{2}));
  EXPECT_EQ(controller.advance_time_ms(9000), Ids{}) << "the session begins with the activation";
  EXPECT_EQ(controller.advance_time_ms(15), Ids{1});
}

TEST(Fencing, APauseOfTheControllerDoesNotExpireLeases) {  // cases.md row 1; KAFKA-17793, KAFKA-15019
  TestController controller;
  for (const std::int32_t id : {1, 2}) controller.start_broker(id);
  controller.advance_time_ms(2000);
  controller.pause_ms(27'000);
  controller.handle(controller.heartbeat(1));
  EXPECT_EQ(controller.advance_time_ms(6000), Ids{});
  EXPECT_EQ(controller.advance_time_ms(1020), Ids{2})
      << "without the pause, broker 2 was silent for its whole session timeout";
  EXPECT_EQ(controller.advance_time_ms(1900), Ids{});
}

TEST(Fencing, ExpiriesFromAnEarlierControllerEpochAreIgnored) {
  TestController controller;
  controller.start_broker(1);
  const BrokerIncarnation broker = controller.incarnation_of(1);
  EXPECT_TRUE(controller.expire({Epoch{0}, {broker}}).empty());
  EXPECT_TRUE(controller.lives.of(broker).has_lease());
  EXPECT_EQ(controller.expire({Epoch{1}, {broker}}).size(), 1u);
  EXPECT_TRUE(controller.expire({Epoch{1}, {broker}}).empty()) << "a lease expires only once";
}

TEST(Fencing, ExpiriesOfAnOldIncarnationAreIgnored) {
  TestController controller;
  const BrokerEpoch old_epoch = controller.register_broker(1, 1);
  controller.register_broker(1, 2);
  controller.handle(controller.heartbeat(1));
  EXPECT_TRUE(controller.expire({Epoch{1}, {{NodeId{1}, old_epoch}}}).empty());
}

TEST(Fencing, DeactivationEndsAllLeases) {
  TestController controller;
  controller.start_broker(1);
  Effects out;
  controller.lives.deactivate(out);
  ASSERT_EQ(out.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<ResetLeases>(out[0]));
  EXPECT_FALSE(controller.lives.of(controller.incarnation_of(1)).has_lease());
}

TEST(Fencing, TheLastIsrMemberStaysInTheIsrOrMovesToTheElr) {
  for (const bool elr : {false, true}) {
    TestController controller({.elr = elr});
    controller.start_broker(1);
    controller.add_topic("t1", {.replicas = {1}, .isr = {1}});
    controller.advance_time_ms(9020);
    EXPECT_EQ(controller.partition("t1").leader, no_node);
    EXPECT_EQ(controller.partition("t1").in_isr(NodeId{1}), !elr);
    EXPECT_EQ(controller.partition("t1").in_elr(NodeId{1}), elr);
    controller.handle(controller.heartbeat(1));
    EXPECT_EQ(controller.partition("t1").leader, NodeId{1});
    EXPECT_EQ(controller.partition("t1").leader_recovery_state, LeaderRecoveryState::recovered);
  }
}

}  // namespace
}  // namespace hayward::core
