// Which evidence makes a broker count as crashed, and which does not.
#include "engine/core/shards/crash_detector.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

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
      if (due.blames_network) ++network_blamed;
      for (const PortProbe& probe : due.probes) {
        if (silent.contains(probe.broker.value)) {
          open_probes.push_back(probe);
          continue;
        }
        const Result of_listener = reachable.contains(probe.broker.value) ? Result::accepted : result;
        detector.probed(probe, probe.port == listener_port ? of_listener : Result::refused, now);
      }
    }
    now = end;
    return crashes;
  }

  CrashDetector detector{CrashDetection::refused, 9000};
  MonoTime now;
  std::size_t probes = 0;
  std::size_t network_blamed = 0;
  std::set<std::int32_t> reachable;  // the listeners of these brokers always accept
  std::set<std::int32_t> silent;     // the probes of these brokers get no result
  std::vector<PortProbe> open_probes;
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
  detector.reset(Epoch{2});
  unfence(3);
  disconnect(3);
  EXPECT_EQ(run(9000, Result::refused), 0u) << "after an election";
}

// Invariant L12 in docs/internals/invariants.md.
TEST_F(Crashes, IfThreePortsRefuseTheLeasesDecideEvenForTheLastToReturn) {
  for (std::int32_t id = 1; id <= 6; ++id) start(id);
  for (std::int32_t id = 1; id <= 6; ++id) disconnect(id);
  probes = 0;
  EXPECT_EQ(run(3000, Result::refused), 0u);
  EXPECT_LE(probes, 12u);
  for (std::int32_t id = 1; id <= 5; ++id) connect(id);
  reachable = {1, 2, 3, 4, 5};
  EXPECT_EQ(run(9000, Result::refused), 0u);
  EXPECT_EQ(network_blamed, 1u);

  detector.forget(NodeId{6});
  reachable.erase(1);
  disconnect(1);
  EXPECT_EQ(run(50, Result::refused), 1u) << "a session later, a crash is noticed again";
}

TEST_F(Crashes, AFirewallBeforeAllBrokersIsNoticedAtTheFirstOne) {
  for (const std::int32_t id : {1, 2, 3}) start(id);
  for (const std::int32_t id : {3, 1, 2}) {
    disconnect(id);
    EXPECT_EQ(run(700, Result::refused), 0u);
  }
}

TEST_F(Crashes, BrokersThatAreAwayForAMomentAreWitnessesToo) {
  for (const std::int32_t id : {1, 2, 3}) start(id);
  for (const std::int32_t id : {1, 2}) disconnect(id);
  run(60, Result::accepted);
  disconnect(3);
  run(40, Result::refused);
  for (const std::int32_t id : {1, 2}) connect(id);
  EXPECT_EQ(run(200, Result::refused), 0u);
}

TEST_F(Crashes, AFirewallThatReachesTheOtherBrokersLaterIsNoticed) {
  for (const std::int32_t id : {1, 2, 3}) start(id);
  reachable = {2, 3};
  disconnect(1);
  run(30, Result::refused);
  reachable.clear();
  EXPECT_EQ(run(5000, Result::refused), 0u);
}

TEST_F(Crashes, AWitnessThatConnectsAgainStillCounts) {
  for (const std::int32_t id : {1, 2, 3}) start(id);
  silent = {2, 3};
  for (const std::int32_t id : {1, 2, 3}) disconnect(id);
  run(10, Result::refused);
  for (const std::int32_t id : {2, 3}) connect(id);
  for (const PortProbe& probe : open_probes) detector.probed(probe, Result::refused, now);
  EXPECT_EQ(run(5000, Result::refused), 0u);
  EXPECT_EQ(network_blamed, 1u);
}

TEST_F(Crashes, SilentWitnessesDelayTheFenceUntilTheirProbesEnd) {
  for (const std::int32_t id : {1, 2, 3}) start(id);
  silent = {2, 3};
  disconnect(1);
  EXPECT_EQ(run(1040, Result::refused), 0u);
  EXPECT_EQ(open_probes.size(), 2u) << "a new probe would begin a new timeout";
  for (const PortProbe& probe : open_probes) detector.probed(probe, Result::unknown, now);
  EXPECT_EQ(run(50, Result::refused), 1u);
}

TEST_F(Crashes, OneCrashAmongLivingBrokersIsFastAndTwoNeedHalfASecond) {
  for (std::int32_t id = 1; id <= 6; ++id) start(id);
  reachable = {3, 4, 5, 6};
  for (const std::int32_t id : {1, 2}) disconnect(id);
  EXPECT_EQ(run(449, Result::refused), 0u);
  EXPECT_EQ(run(1, Result::refused), 2u);

  for (const std::int32_t id : {1, 2})
    detector.publish({{NodeId{id}, BrokerEpoch{8}}, true, Offset{8}, {}, {}, {}}, now);
  reachable.erase(3);
  disconnect(3);
  EXPECT_EQ(run(50, Result::refused), 1u) << "the new registrations show that the first two were real";
}

TEST_F(Crashes, AnOutageThatMovesOnFencesAtMostTwoBrokers) {
  for (std::int32_t id = 1; id <= 6; ++id) start(id);
  std::size_t crashes = 0;
  for (std::int32_t id = 1; id <= 6; ++id) {
    reachable = {1, 2, 3, 4, 5, 6};
    reachable.erase(id);
    disconnect(id);
    crashes += run(1000, Result::refused);
    connect(id);
  }
  EXPECT_EQ(crashes, 2u);
}

TEST_F(Crashes, AnOutageIsForgottenAfterASessionEvenIfCrashesFollowEachOther) {
  for (std::int32_t id = 1; id <= 6; ++id) start(id);
  reachable = {4, 5, 6};
  for (const std::int32_t id : {1, 2, 3}) disconnect(id);
  run(200, Result::refused);
  for (const std::int32_t id : {1, 2, 3}) connect(id);
  run(7000, Result::accepted);
  reachable = {1, 2, 3, 5, 6};
  disconnect(4);
  EXPECT_EQ(run(7000, Result::refused), 0u);
  reachable.erase(5);
  disconnect(5);
  EXPECT_EQ(run(450, Result::refused), 1u);
}

TEST_F(Crashes, AWitnessWhosePortStaysClosedIsNoLongerTrusted) {
  for (std::int32_t id = 1; id <= 5; ++id) start(id);
  reachable = {1, 5};
  disconnect(2);
  EXPECT_EQ(run(10'000, Result::refused), 0u);
  detector.forget(NodeId{2});
  EXPECT_EQ(detector.open_ports(), 2u);
  reachable.erase(1);
  disconnect(1);
  EXPECT_EQ(run(50, Result::refused), 1u);
}

TEST_F(Crashes, ACrashDuringAPauseOfTheControllerCountsWhenTheOthersAreBack) {
  for (const std::int32_t id : {1, 2, 3, 4}) start(id);
  now = now + ms_to_ns(5000);
  reachable = {2, 3, 4};
  for (const std::int32_t id : {1, 2, 3, 4}) disconnect(id);
  EXPECT_EQ(run(1000, Result::refused), 0u);
  for (const std::int32_t id : {2, 3, 4}) connect(id);
  EXPECT_EQ(run(50, Result::refused), 1u);
}

TEST_F(Crashes, APauseOfTheControllerIsNoAbsenceOfABroker) {
  detector = {CrashDetection::disconnected, 9000};
  start(1);
  disconnect(1);
  run(100, Result::accepted);
  now = now + ms_to_ns(5000);
  EXPECT_EQ(run(700, Result::accepted), 0u);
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
