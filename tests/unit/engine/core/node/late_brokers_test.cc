// Brokers that are late after a failover (invariant L13), brokers that apply no metadata, and their addresses.
#include <algorithm>
#include <vector>

#include "engine/core/control/brokers/broker_watch.h"
#include "engine/core/node/brokers/broker_addresses.h"
#include "schemas/messages/alter_partition_reassignments_request.h"
#include "schemas/messages/alter_partition_reassignments_response.h"
#include "schemas/messages/elect_leaders_request.h"
#include "schemas/messages/elect_leaders_response.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/messages/hayward_broker_addresses_response.h"
#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/watched_brokers.h"

namespace hayward::core {
namespace {

class AfterFailover : public WatchedBrokers {
 protected:
  AfterFailover() {
    start_brokers(3);
    create_topic("t", 1, {1, 2, 3});
    restart();
  }
  // Lets this time pass, ends the leases of all unfenced brokers except `but`, and returns the fenced brokers.
  std::vector<std::int32_t> fenced_after(std::int64_t ms, std::int32_t but = 0) {
    machine.advance_time_ms(ms);
    std::vector<std::int32_t> ids{1, 2, 3};
    std::erase_if(ids, [&](std::int32_t id) { return id == but || broker(id).fenced; });
    report_expired(ids);
    finish();
    ids = {1, 2, 3};
    std::erase_if(ids, [&](std::int32_t id) { return !broker(id).fenced; });
    return ids;
  }
  void set_min_isr(int count) {
    constexpr std::int8_t of_topic = 2, set_value = 0;
    const std::string value = std::to_string(count);
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {of_topic, "t"})
        .configs.push_back(arena, {"min.insync.replicas", set_value, value});
    ASSERT_EQ(machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code, ErrorCode::none);
  }
  using Ids = std::vector<std::int32_t>;
};

TEST_F(AfterFailover, ABrokerIsAwaitedWhileItsLineIsOpenButNotForEver) {
  set_min_isr(2);
  watch_all();
  hear(3);
  EXPECT_EQ(fenced_after(9001, 3), Ids{});
  EXPECT_TRUE(log.contains("broker 1 and 1 other broker have not found this controller yet")) << log;
  set_line(2, State::lost);
  EXPECT_EQ(fenced_after(2900, 3), Ids{}) << "the line may only be renewed";
  EXPECT_EQ(fenced_after(700, 3), Ids{2});
  EXPECT_EQ(fenced_after(50'000, 3), Ids{2});
  EXPECT_EQ(fenced_after(600, 3), (Ids{1, 2}));
}

TEST_F(AfterFailover, AnUnansweredAttemptIsNoEvidenceAgainstABrokerThatHasNotArrived) {
  watch_all();
  LineNews attempt = end_line(1, {2});
  attempt.was_refused = false;
  EXPECT_FALSE(fences(attempt));
  attempt.was_refused = true;
  EXPECT_TRUE(fences(attempt));
}

TEST_F(AfterFailover, TheSilenceOfABrokerThatHasNotArrivedNeedsMoreAttempts) {
  restart(CrashDetection::silent);
  watch_all();
  machine.advance_time_ms(2000);
  LineNews attempt = end_line(1, {2}, State::silent);
  EXPECT_FALSE(fences(attempt));
  ++attempt.failures;
  EXPECT_TRUE(fences(attempt));
}

TEST_F(AfterFailover, OnlyTheFirstLeaseIsExtended) {
  watch_all();
  hear(1);
  EXPECT_EQ(fenced_after(9001), Ids{1});
}

TEST_F(AfterFailover, WithoutLinesTheLeasesCountFromTheFirstHeartbeatOfAnyBroker) {
  EXPECT_EQ(fenced_after(30'000), Ids{});
  hear(3);
  EXPECT_EQ(fenced_after(8999, 3), Ids{});
  EXPECT_EQ(fenced_after(1, 3), (Ids{1, 2}));
}

TEST_F(AfterFailover, ARestartedBrokerWaitsNoLongerThanUnderJava) {
  EXPECT_EQ(register_broker(1, 50).error_code, ErrorCode::duplicate_broker_registration);
  watch(2);
  ASSERT_EQ(fenced_after(9001), Ids{});
  machine.ask(1, registration(1, 50));
  finish();
  EXPECT_EQ(machine.answer<BrokerRegistrationResponse>(1).value().error_code, ErrorCode::none);
  EXPECT_FALSE(broker(2).fenced) << "its line is open";
  EXPECT_TRUE(broker(3).fenced) << "it may never return, and must not remain as the last replica in sync";
}

TEST_F(AfterFailover, AnotherRegistrationDoesNotEndTheWaitForABrokerWhoseLineIsBeingRenewed) {
  watch_all();
  ASSERT_EQ(fenced_after(9001), Ids{});
  set_line(2, State::lost);
  machine.ask(1, registration(1, 50));
  finish();
  EXPECT_EQ(machine.answer<BrokerRegistrationResponse>(1).value().error_code, ErrorCode::none);
  EXPECT_FALSE(broker(2).fenced);
}

TEST_F(AfterFailover, AnElectionAvoidsALateBrokerWhichIsThenFencedIfThePartitionWorksWithoutIt) {
  watch_all();
  hear(3);
  ASSERT_TRUE(fences(end_line(1, {3})));
  EXPECT_EQ(partition("t", 0).leader, NodeId{3});
  EXPECT_EQ(fenced_after(9001, 3), (Ids{1, 2}));
  EXPECT_TRUE(log.contains("broker 2 has not found this controller, and one of its partitions has changed")) << log;
}

TEST_F(AfterFailover, ALateBrokerIsKeptIfAPartitionCannotTakeWritesWithoutIt) {
  set_min_isr(2);
  watch_all();
  hear(3);
  ASSERT_TRUE(fences(end_line(1, {3})));
  EXPECT_EQ(fenced_after(9001, 3), Ids{1});
}

TEST_F(AfterFailover, ALateLeaderIsFencedIfItsIsrHasShrunk) {
  watch_all();
  hear(2);
  hear(3);
  ASSERT_TRUE(fences(end_line(2, {3})));
  EXPECT_EQ(fenced_after(9001, 3), (Ids{1, 2}));
}

TEST_F(AfterFailover, ALateFollowerIsKeptWhileItsLeaderStays) {
  watch_all();
  hear(1);
  ASSERT_TRUE(fences(end_line(2, {1})));
  EXPECT_EQ(fenced_after(9001, 1), Ids{2});
}

TEST_F(AfterFailover, ALateBrokerThatHadToBeElectedGivesWayToOneThatArrives) {
  set_min_isr(2);
  watch_all();
  request_controlled_shutdown(1);
  finish();
  ASSERT_EQ(partition("t", 0).leader, NodeId{2});
  hear(3);
  machine.advance_time_ms(9001);
  report_expired({2});
  finish();
  EXPECT_EQ(partition("t", 0).leader, NodeId{3});
}

TEST_F(AfterFailover, OneLateBrokerIsNoSubstituteForAnother) {
  watch_all();
  request_controlled_shutdown(1);
  finish();
  ASSERT_EQ(partition("t", 0).leader, NodeId{2});
  EXPECT_EQ(fenced_after(9001, 1), Ids{});
}

TEST_F(AfterFailover, ALateBrokerIsNoLongerNeededWhenTheMissingOneIsBack) {
  set_min_isr(2);
  watch_all();
  hear(3);
  ASSERT_TRUE(fences(end_line(1, {3})));
  ASSERT_EQ(fenced_after(9001, 3), Ids{1});
  ASSERT_EQ(register_broker(1, 50).error_code, ErrorCode::none);
  beat(1);
  report_expired({2});
  finish();
  EXPECT_TRUE(broker(2).fenced);
}

TEST_F(AfterFailover, ANewPartitionLeavesOutOverdueBrokersUnlessItHasNoOthers) {
  watch_all();
  hear(3);
  ASSERT_EQ(fenced_after(9001, 3), Ids{});
  create_topic("mixed", 1, {1, 3});
  create_topic("late", 1, {1, 2});
  EXPECT_EQ(partition("mixed", 0).leader, NodeId{3});
  EXPECT_EQ(partition("mixed", 0).isr().size(), 1u);
  EXPECT_EQ(partition("late", 0).isr().size(), 2u);
  EXPECT_EQ(fenced_after(600, 3), Ids{});
}

TEST_F(AfterFailover, APreferredElectionWaitsUntilTheBrokerHasArrived) {
  watch_all();
  AlterPartitionReassignmentsRequest reorder;
  auto& topic = reorder.topics.push_back(arena);
  topic.name = "t";
  const NodeId order[] = {NodeId{2}, NodeId{1}, NodeId{3}};
  topic.partitions.push_back(arena).replicas = std::span<const NodeId>(order);
  ASSERT_EQ(machine.asked<AlterPartitionReassignmentsResponse>(reorder).error_code, ErrorCode::none);
  ElectLeadersRequest everywhere;
  everywhere.topic_partitions = decltype(everywhere.topic_partitions)::null();
  machine.asked<ElectLeadersResponse>(everywhere);
  EXPECT_EQ(partition("t", 0).leader, NodeId{1});
  hear(2);
  machine.asked<ElectLeadersResponse>(everywhere);
  EXPECT_EQ(partition("t", 0).leader, NodeId{2});
}

TEST_F(AfterFailover, ALateBrokerHoldsUpAControlledShutdownNoLongerThanUnderJava) {
  set_min_isr(2);
  watch_all();
  request_controlled_shutdown(1);
  finish();
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  hear(2, Offset{0});
  machine.advance_time_ms(9001);
  report_expired({3});
  finish();
  ASSERT_FALSE(broker(3).fenced);
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down) << "broker 2 has arrived, so it must catch up";
  beat(2);
  EXPECT_TRUE(request_controlled_shutdown(1).should_shut_down);
}

class Stalled : public WatchedBrokers {
 protected:
  Stalled() {
    start_brokers(1);
    watch(1);
  }
  // The broker sends a heartbeat every 2 s, while the controller writes no-op records.
  std::size_t stalled_after(int heartbeats, bool applies, std::int64_t interval_ms = 2000) {
    for (; heartbeats > 0; --heartbeats) {
      machine.advance_time_ms(interval_ms);
      if (applies) applied = Offset{machine.disk.end().value - 2};
      finish();
      hear(1, applied);
    }
    return report().stalled_brokers;
  }
  Offset applied = no_offset;
};

TEST_F(Stalled, ABrokerWhoseOffsetStandsStillIsNamedAfterASession) {
  EXPECT_EQ(stalled_after(10, true), 0u);
  EXPECT_EQ(stalled_after(4, false), 0u);
  EXPECT_EQ(stalled_after(1, false), 1u);
  EXPECT_TRUE(log.contains("broker 1 sends heartbeats, but has not applied new metadata for 10 s")) << log;
  EXPECT_FALSE(broker(1).fenced);
  EXPECT_EQ(stalled_after(1, true), 0u);
  EXPECT_TRUE(log.contains("broker 1 applies new metadata again")) << log;
}

TEST_F(Stalled, APauseOrAnIdleLogIsNoStall) {
  EXPECT_EQ(stalled_after(1, true), 0u);
  EXPECT_EQ(stalled_after(1, false, 30'000), 0u);
  machine.config.max_idle_interval_ms = 0;
  restart();
  watch(1);
  applied = Offset{machine.disk.end().value - 1};
  EXPECT_EQ(stalled_after(20, false), 0u);
}

class Addresses : public WatchedBrokers {};

TEST_F(Addresses, ALoopbackAddressIsOnlyToldToAStandbyOnTheSameMachine) {
  constexpr ClientAddress loopback{{127, 0, 0, 1}, 4};
  start_brokers(2);
  BrokerWatch known(image().cluster());
  Effects out;
  known.follow_all(CrashDetection::refused, out);
  known.learn_address(incarnation(1), loopback, out);
  known.learn_address(incarnation(2), address_of(2), out);
  EXPECT_EQ(broker_addresses(known, loopback, arena).brokers.size(), 2u);
  const auto told = broker_addresses(known, address_of(9), arena);
  ASSERT_EQ(told.brokers.size(), 1u);
  EXPECT_EQ(told.brokers[0].broker_id, NodeId{2});
}

}  // namespace
}  // namespace hayward::core
