// Controlled shutdown of brokers by BrokerHeartbeat (invariant C19).
#include <gtest/gtest.h>

#include "tests/unit/engine/core/control/brokers/test_controller.h"

namespace hayward::core {
namespace {

messages::BrokerHeartbeatRequest wants_shutdown(TestController& controller, std::int32_t id) {
  auto heartbeat = controller.heartbeat(id);
  heartbeat.want_shut_down = true;
  return heartbeat;
}

// Starts two brokers. Broker 1 leads topic t1, and broker 2 follows.
void start_leader_and_follower(TestController& controller) {
  controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
}

TEST(ControlledShutdown, ABrokerThatLeadsNothingStopsImmediately) {
  TestController controller;
  start_leader_and_follower(controller);
  const auto answer = controller.handle(wants_shutdown(controller, 2));
  EXPECT_TRUE(answer.should_shut_down);
  EXPECT_TRUE(answer.is_fenced);
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [1]", "BrokerRegistrationChange v0 2 fence"}));
}

TEST(ControlledShutdown, ABrokerThatMayStopGetsNoNewLease) {
  TestController controller;
  start_leader_and_follower(controller);
  const auto request = wants_shutdown(controller, 2);
  ASSERT_TRUE(controller.handle(request).should_shut_down);
  const auto update = controller.call(2, [&](const HandlerContext& context, RecordList&) {
    return note_late_heartbeat(context, controller.lives, request);
  });
  ASSERT_TRUE(update.has_value());
  Effects out;
  controller.lives.apply(*update, out);
  EXPECT_TRUE(out.empty()) << "the next process of this broker could not register until the lease has expired";
}

TEST(ControlledShutdown, ALeaderFirstTransfersItsPartitions) {
  TestController controller;
  start_leader_and_follower(controller);
  const auto answer = controller.handle(wants_shutdown(controller, 1));
  EXPECT_FALSE(answer.should_shut_down);
  EXPECT_FALSE(answer.is_fenced);
  EXPECT_EQ(controller.lines, (Lines{"BrokerRegistrationChange v1 1 shutdown", "Change t1-0 isr [2] leader 2"}));
  EXPECT_TRUE(controller.broker(1).in_controlled_shutdown);
}

TEST(ControlledShutdown, EndsWhenAllActiveBrokersKnowTheNewLeaders) {
  TestController controller;
  start_leader_and_follower(controller);
  controller.start_broker(3);
  controller.handle(wants_shutdown(controller, 1));
  const Offset shutdown_offset = controller.image.last_offset();
  controller.handle(controller.heartbeat(2));
  EXPECT_FALSE(controller.handle(wants_shutdown(controller, 1)).should_shut_down)
      << "broker 3 has not read the records of the shutdown";
  EXPECT_EQ(controller.lines, Lines{});
  auto heartbeat = controller.heartbeat(3);
  heartbeat.current_metadata_offset = Offset{shutdown_offset.value - 1};
  controller.handle(heartbeat);
  EXPECT_FALSE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
  heartbeat.current_metadata_offset = shutdown_offset;
  controller.handle(heartbeat);
  const auto answer = controller.handle(wants_shutdown(controller, 1));
  EXPECT_TRUE(answer.should_shut_down);
  EXPECT_TRUE(answer.is_fenced);
  EXPECT_EQ(controller.lines, Lines{"BrokerRegistrationChange v0 1 fence"});
}

TEST(ControlledShutdown, LaterRecordsDoNotDelayTheShutdown) {  // cases.md row 10; KAFKA-14292
  TestController controller;
  start_leader_and_follower(controller);
  controller.handle(wants_shutdown(controller, 1));
  const Offset first = controller.image.last_offset();
  for (int i = 0; i < 5; ++i) {
    controller.write_no_ops(10);
    EXPECT_FALSE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
  }
  auto heartbeat = controller.heartbeat(2);
  heartbeat.current_metadata_offset = first;
  controller.handle(heartbeat);
  EXPECT_TRUE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
}

TEST(ControlledShutdown, ABrokerWithTheOnlyReplicaStopsAtItsSecondRequest) {
  for (const bool elr : {false, true}) {
    TestController controller({.elr = elr});
    controller.start_broker(1);
    controller.add_topic("t1", {.replicas = {1}, .isr = {1}});
    EXPECT_FALSE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
    EXPECT_EQ(controller.partition("t1").leader, no_node);
    EXPECT_EQ(controller.partition("t1").isr().empty(), elr)
        << "without ELR the last member stays in the ISR (invariant C3)";
    EXPECT_TRUE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
  }
}

// Like Kafka, the controller continues a controlled shutdown even if later heartbeats do not ask for it.
TEST(ControlledShutdown, ContinuesIfALaterHeartbeatDoesNotAskForIt) {
  for (const bool want_fence : {false, true}) {
    TestController controller;
    start_leader_and_follower(controller);
    controller.handle(wants_shutdown(controller, 1));
    auto heartbeat = controller.heartbeat(1);
    heartbeat.want_fence = want_fence;
    EXPECT_FALSE(controller.handle(heartbeat).should_shut_down) << "broker 2 has not read the records of the shutdown";
    EXPECT_EQ(controller.lines, Lines{});
    controller.handle(controller.heartbeat(2));
    heartbeat = controller.heartbeat(1);
    heartbeat.want_fence = want_fence;
    const auto answer = controller.handle(heartbeat);
    EXPECT_TRUE(answer.is_fenced);
    EXPECT_TRUE(answer.should_shut_down);
  }
}

TEST(ControlledShutdown, DoesNotWaitForFencedOrStoppingBrokers) {
  TestController controller;
  start_leader_and_follower(controller);
  controller.register_broker(3);
  controller.start_broker(4);
  controller.add_topic("t2", {.replicas = {4, 2}, .isr = {4, 2}});
  controller.handle(wants_shutdown(controller, 4));
  controller.handle(wants_shutdown(controller, 1));
  controller.handle(controller.heartbeat(2));
  EXPECT_TRUE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
}

TEST(ControlledShutdown, ContinuesAfterAFailover) {
  TestController controller;
  start_leader_and_follower(controller);
  controller.add_topic("t2", {.replicas = {1}, .isr = {1}});
  controller.handle(wants_shutdown(controller, 1));
  controller.fail_over();
  EXPECT_TRUE(controller.broker(1).in_controlled_shutdown);
  EXPECT_TRUE(controller.handle(wants_shutdown(controller, 1)).should_shut_down) << "broker 1 leads no partition";
}

TEST(ControlledShutdown, AfterAFailoverTheShutdownWaitsForHeartbeatsOfTheOtherBrokers) {
  TestController controller;
  start_leader_and_follower(controller);
  controller.fail_over();
  controller.handle(wants_shutdown(controller, 1));
  EXPECT_FALSE(controller.handle(wants_shutdown(controller, 1)).should_shut_down)
      << "the new controller does not know the offset of broker 2 yet";
  controller.handle(controller.heartbeat(2));
  EXPECT_TRUE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
}

TEST(ControlledShutdown, ABrokerWhoseLeaseExpiresIsFencedAndMayStopImmediately) {
  TestController controller;
  start_leader_and_follower(controller);
  controller.handle(wants_shutdown(controller, 1));
  controller.advance_time_ms(5000);
  controller.handle(controller.heartbeat(2));
  EXPECT_EQ(controller.advance_time_ms(4020), Ids{1});
  EXPECT_FALSE(controller.state_of(1).in_controlled_shutdown());
  EXPECT_TRUE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
}

TEST(ControlledShutdown, ABrokerThatLeadsAgainTransfersItsPartitionsAgain) {
  TestController controller;
  start_leader_and_follower(controller);
  controller.handle(wants_shutdown(controller, 1));
  controller.add_topic("t2", {.replicas = {1, 2}, .isr = {1, 2}});  // broker 1 leads a partition again
  controller.handle(controller.heartbeat(2));
  EXPECT_FALSE(controller.handle(wants_shutdown(controller, 1)).should_shut_down);
  EXPECT_EQ(controller.lines, Lines{"Change t2-0 isr [2] leader 2"});
}

}  // namespace
}  // namespace hayward::core
