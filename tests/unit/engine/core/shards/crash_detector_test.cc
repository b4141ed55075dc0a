// Which evidence makes a broker count as crashed, and which does not.
#include "engine/core/shards/crash_detector.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace hayward::core {
namespace {

class Crashes : public ::testing::Test {
 protected:
  using Kind = ConnectionNews::Kind;
  using Result = PortProbe::Result;
  static constexpr std::uint16_t closed_port = 9091, listener_port = 9092;

  void tell(Kind kind, std::int32_t id, std::uint32_t slot, std::int64_t epoch = 7) {
    detector.note({.kind = kind, .connection = {slot, 1, 0}, .broker = {NodeId{id}, BrokerEpoch{epoch}}}, now);
  }
  void connect(std::int32_t id, std::int64_t epoch = 7) {
    tell(Kind::heartbeats, id, 1, epoch);
    tell(Kind::fetches, id, 2);
  }
  void disconnect(std::int32_t id, Kind kind = Kind::closed_by_peer) {
    tell(kind, id, 1);
    tell(kind, id, 2);
  }
  void unfence(std::int32_t id) {
    detector.publish({{NodeId{id}, BrokerEpoch{7}}, false, Offset{7}, {}, {}, {closed_port, listener_port}}, now);
  }
  void start(std::int32_t id) {
    connect(id);
    unfence(id);
    run(1000, Result::accepted);
  }
  // Lets time pass, while the listener gives `result` to each probe. Returns the number of crashes.
  std::size_t run(std::int64_t duration_ms, Result result) {
    const MonoTime end = now + ms_to_ns(duration_ms);
    std::size_t crashes = 0;
    for (; now <= end; now = std::max(now, detector.next_wake())) {
      const CrashDetector::Due due = detector.poll(now);
      crashes += due.crashed.size();
      probes += due.probes.size();
      for (const PortProbe& probe : due.probes)
        detector.probed(probe, probe.port == listener_port ? result : Result::refused, now);
    }
    now = end;
    return crashes;
  }

  CrashDetector detector{CrashDetection::refused, 9000};
  MonoTime now;
  std::size_t probes = 0;
};

TEST_F(Crashes, ClosedConnectionsAndTwoRefusalsAreACrash) {
  start(1);
  disconnect(1);
  EXPECT_EQ(run(49, Result::refused), 0u);
  EXPECT_EQ(run(1, Result::refused), 1u);
  EXPECT_EQ(run(60'000, Result::refused), 0u) << "it is reported once";
}

TEST_F(Crashes, TheListenerMayCloseAMomentAfterTheConnections) {
  start(1);
  disconnect(1);
  run(1, Result::accepted);
  EXPECT_EQ(run(100, Result::refused), 1u);
}

TEST_F(Crashes, ASilentBrokerWithOneConnectionIsNotEvenProbed) {
  start(1);
  probes = 0;
  tell(Kind::closed_by_peer, 1, 1);
  EXPECT_EQ(run(60'000, Result::refused), 0u);
  EXPECT_EQ(probes, 0u);
}

TEST_F(Crashes, OtherResultsLeaveItToTheLease) {
  for (const Result result : {Result::accepted, Result::unknown}) {
    start(1);
    probes = 0;
    disconnect(1);
    EXPECT_EQ(run(60'000, result), 0u);
    EXPECT_EQ(probes, 2u);
  }
}

TEST_F(Crashes, APortThatNeverAcceptedProvesNothingAndIsRarelyProbed) {
  connect(1);
  unfence(1);
  run(3'600'000, Result::refused);
  EXPECT_LT(probes, 40u);
  disconnect(1);
  EXPECT_EQ(run(9000, Result::refused), 0u);
}

TEST_F(Crashes, AHeartbeatOfAnotherEpochGivesNoAddress) {
  connect(1, 6);
  unfence(1);
  run(9000, Result::accepted);
  EXPECT_EQ(probes, 0u);
}

TEST_F(Crashes, APortThatRefusedForALivingBrokerIsNoLongerTrusted) {
  start(1);
  EXPECT_EQ(detector.open_ports(), 1u);
  disconnect(1);
  run(49, Result::refused);
  connect(1);
  EXPECT_EQ(detector.open_ports(), 0u);
  disconnect(1);
  EXPECT_EQ(run(9000, Result::refused), 0u);
}

TEST_F(Crashes, ClosesThatTheControllerCausedDoNotCount) {
  for (const std::int32_t id : {1, 2, 3}) start(id);
  disconnect(1, Kind::closed_here);
  EXPECT_EQ(run(9000, Result::refused), 0u);
  now = now + ms_to_ns(2000);
  disconnect(2);
  EXPECT_EQ(run(9000, Result::refused), 0u) << "after a pause";
  detector.reset(Epoch{2});
  unfence(3);
  disconnect(3);
  EXPECT_EQ(run(9000, Result::refused), 0u) << "after an election";
}

TEST_F(Crashes, SearchesThatHangLeaveRoomForACrash) {
  start(1);
  for (std::int32_t id = 2; id < 100; ++id) {
    connect(id);
    unfence(id);
  }
  EXPECT_EQ(detector.poll(now).probes.size(), CrashDetector::max_probes / 2);
  disconnect(1);
  EXPECT_EQ(run(50, Result::refused), 1u);
}

TEST_F(Crashes, OnRequestAnAbsenceIsEnoughForOneBrokerAtATime) {
  detector = {CrashDetection::disconnected, 9000};
  for (const std::int32_t id : {1, 2}) start(id);
  for (const std::int32_t id : {1, 2}) disconnect(id);
  EXPECT_EQ(run(5000, Result::accepted), 0u);
  for (const std::int32_t id : {1, 2}) connect(id);
  disconnect(1);
  EXPECT_EQ(run(999, Result::accepted), 0u);
  EXPECT_EQ(run(1, Result::accepted), 1u);
  detector.forget(NodeId{1});
  disconnect(2);
  EXPECT_EQ(run(5000, Result::accepted), 0u);
}

}  // namespace
}  // namespace hayward::core
