// Brokers that are late after a failover (invariant L13), brokers that apply no metadata, and their addresses.
#include <algorithm>
#include <vector>

#include "engine/core/control/brokers/broker_watch.h"
#include "engine/core/node/brokers/broker_addresses.h"
#include "schemas/messages/hayward_broker_addresses_request.h"
#include "schemas/messages/hayward_broker_addresses_response.h"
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
  using Ids = std::vector<std::int32_t>;
};

TEST_F(AfterFailover, ABrokerIsAwaitedWhileItsLineIsOpenButNotForEver) {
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

TEST_F(AfterFailover, ALateBrokerHoldsUpAControlledShutdownNoLongerThanUnderJava) {
  watch_all();
  request_controlled_shutdown(1);
  finish();
  EXPECT_FALSE(request_controlled_shutdown(1).should_shut_down);
  ASSERT_EQ(fenced_after(9001, 1), Ids{});
  hear(2, Offset{0});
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
