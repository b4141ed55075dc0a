// What the controller does with evidence that a broker has crashed.
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "schemas/messages/incremental_alter_configs_request.h"
#include "schemas/messages/incremental_alter_configs_response.h"
#include "tests/unit/engine/core/node/watched_brokers.h"

namespace hayward::core {
namespace {

class FenceCrashed : public WatchedBrokers {
 protected:
  FenceCrashed() {
    start_brokers(3);
    create_topic("t", 12, {1, 2, 3});
    watch_all();
  }
  WatchNews evidence(std::int32_t id) {
    std::vector<std::int32_t> others{1, 2, 3};
    std::erase(others, id);
    return end_watch(id, others);
  }
  ErrorCode set_config(std::string_view name, std::optional<std::string_view> value, std::string_view of_broker = "") {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(arena, {4, of_broker})
        .configs.push_back(arena, {name, static_cast<std::int8_t>(value ? 0 : 1), value});
    return machine.asked<IncrementalAlterConfigsResponse>(request).responses[0].error_code;
  }
  void set_mode(std::string_view mode) {
    ASSERT_EQ(set_config("hayward.broker.crash.detection", mode), ErrorCode::none);
    watch_all();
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
  const WatchNews attempt = evidence(1);
  WatchNews other_process = attempt;
  --other_process.broker.epoch.value;
  EXPECT_FALSE(fences(other_process));
  beat(1);
  EXPECT_FALSE(fences(attempt));
}

TEST_F(FenceCrashed, OnlyAWatchConnectionThatHasEndedWithFinIsEvidence) {
  machine.advance_time_ms(1000);
  disconnect(1);
  EXPECT_FALSE(fences(end_watch(1, {2, 3}, State::lost)));
  EXPECT_FALSE(fences(end_watch(1, {2, 3}, State::silent)));
  EXPECT_TRUE(fences(end_watch(1, {2, 3}, State::closed)));
}

TEST_F(FenceCrashed, ABrokerThatIsStillConnectedIsNotFenced) {
  const WatchNews attempt = evidence(1);
  machine.step(ConnectionNews{Kind::fetches, connection_of(1, Kind::fetches), incarnation(1), address_of(1)});
  EXPECT_FALSE(fences(attempt));
}

TEST_F(FenceCrashed, WithoutProofThatNoProxyIsBetweenTheLeaseDecides) {
  using enum MissingProof;
  constexpr WindowScale unknown = no_window_scale;
  const std::vector<std::pair<Scales, MissingProof>> paths = {{{7, 7, 7}, of_connections},
                                                              {{1, 1, 1}, of_connections},
                                                              {{7, 1, 7}, of_connections},
                                                              {{unknown, 7, unknown}, of_connections},
                                                              {{unknown, unknown, unknown}, of_connections},
                                                              {{1, 7, 7}, of_port},
                                                              {{1, 7, 0}, of_port},
                                                              {{1, 7, unknown}, of_port}};
  for (const auto& [path, missing] : paths) {
    scales = path;
    watch(1);
    EXPECT_EQ(report().unwatched_brokers[0].id, NodeId{1});
    EXPECT_EQ(static_cast<MissingProof>(report().unwatched_brokers[0].missing_proof), missing);
    EXPECT_EQ(std::tuple(report().watched_brokers, report().unwatched_brokers.size()), std::tuple(2u, 1u));
    EXPECT_FALSE(fences(evidence(1)));
  }
  EXPECT_TRUE(log.contains("waiting for its lease to end, because its connections may end in a proxy")) << log;
  scales = {0, 10, 0};
  watch(1);
  EXPECT_TRUE(fences(evidence(1)));
}

TEST_F(FenceCrashed, FetchesFromAnotherAddressProveNothingAboutTheHeartbeats) {
  disconnect(1);
  machine.step(ConnectionNews{Kind::fetches, connection_of(1, Kind::fetches), incarnation(1), address_of(9), 1});
  machine.step(ConnectionNews{Kind::heartbeats, connection_of(1, Kind::heartbeats), incarnation(1), address_of(1), 7});
  EXPECT_FALSE(fences(evidence(1)));
}

// A proxy with Kafka's buffer stands before the port, and restarts while the broker looks for this controller.
TEST_F(FenceCrashed, TheEndOfThePortAloneIsNoCrash) {
  disconnect(1);
  machine.advance_time_ms(1000);
  EXPECT_FALSE(fences(evidence(1)));
  EXPECT_TRUE(log.contains("because it had no connection to this controller")) << log;

  set_watch_state(1, State::open);
  const WatchNews attempt = evidence(1);
  connect(1, address_of(1));
  disconnect(1);
  EXPECT_FALSE(fences(attempt)) << "these connections began after the end of the port";
}

TEST_F(FenceCrashed, SilenceNeedsNoProofAboutProxies) {
  scales = {7, 7, 7};
  set_mode("silent");
  EXPECT_FALSE(fences(evidence(1)));
  watch(1);
  machine.advance_time_ms(2000);
  EXPECT_TRUE(fences(end_watch(1, {2, 3}, State::silent)));
}

TEST_F(FenceCrashed, AnOlderConnectionDoesNotHideACrash) {
  machine.step(ConnectionNews{Kind::fetches, {7, 1, 0}, incarnation(1), address_of(1), scales.fetches});
  machine.step(ConnectionNews{Kind::heartbeats, {7, 2, 0}, incarnation(1), address_of(1), scales.heartbeats});
  watch(1);
  EXPECT_TRUE(fences(evidence(1)));
}

TEST_F(FenceCrashed, TheFenceWaitsForAWitnessOfEachPartition) {
  create_topic("pair", 1, {1, 3});
  WatchNews attempt = end_watch(1, {2});
  EXPECT_FALSE(fences(attempt));
  machine.advance_time_ms(1000);
  EXPECT_FALSE(fences(attempt));
  EXPECT_TRUE(log.contains("waiting, because pair-0 would have no leader that has been heard since")) << log;
  disconnect(3);
  connect(3, address_of(3));
  hear(3);
  EXPECT_FALSE(fences(attempt)) << "a proxy may have come back for all brokers since this attempt";
  attempt.tried_at = machine.now().mono;
  EXPECT_TRUE(fences(attempt));
}

TEST_F(FenceCrashed, ABrokerWhoseProxyIsOnlyTheFirstToComeBackIsNoWitness) {
  for (const State state_of_witness : {State::closed, State::lost, State::none}) {
    WatchNews attempt = end_watch(1, {});
    set_watch_state(2, state_of_witness);
    disconnect(2);
    machine.advance_time_ms(500);
    connect(2, address_of(2));
    hear(2);
    attempt.tried_at = machine.now().mono;
    EXPECT_FALSE(fences(attempt));
    set_watch_state(2, State::open);
    EXPECT_FALSE(fences(attempt));
    watch(1);
  }
  EXPECT_TRUE(fences(end_watch(1, {2}))) << "it is a witness of a later crash";
}

TEST_F(FenceCrashed, AWitnessThatHasStayedConnectedNeedsNoWatchConnection) {
  set_watch_state(2, State::lost);
  EXPECT_TRUE(fences(end_watch(1, {2})));
}

TEST_F(FenceCrashed, TheFirstAttemptThatFailsWakesTheWitnesses) {
  const Offset end = machine.disk.end();
  machine.step(WatchNews{incarnation(1), State::closed, 9092, machine.now().mono, machine.now().mono, 1});
  finish();
  EXPECT_EQ(machine.disk.end().value, end.value + 1) << "a no-op record, whose commit answers all fetches";
}

TEST_F(FenceCrashed, WatchConnectionsToTheSameAddressAndPortSayNothing) {
  connect(2, address_of(1));
  set_watch_state(2, State::open);
  EXPECT_EQ(report().unwatched_brokers.size(), 2u);
  EXPECT_FALSE(fences(evidence(1)));
}

TEST_F(FenceCrashed, SilenceFencesInItsModeIfNoRequestCameForASecond) {
  set_mode("silent");
  hear(1);
  const WatchNews attempt = end_watch(1, {2, 3}, State::silent);
  EXPECT_FALSE(fences(attempt));
  machine.advance_time_ms(1000);
  EXPECT_TRUE(fences(attempt));
  EXPECT_EQ(register_broker(1, 50).error_code, ErrorCode::duplicate_broker_registration) << "it may still run";
}

TEST_F(FenceCrashed, TheObservingModeCountsMistakesAndSavedTime) {
  set_mode("observe");
  EXPECT_FALSE(fences(evidence(1)));
  machine.advance_time_ms(1000);
  EXPECT_FALSE(fences(end_watch(2, {3}, State::silent)));
  machine.advance_time_ms(6000);
  hear(2);
  expire({1});
  const Report found = report();
  EXPECT_EQ(std::tuple(found.observed_closed.fences, found.observed_closed.mistakes, found.observed_closed.saved_ns),
            std::tuple(1u, 0u, ms_to_ns(7050)));
  EXPECT_EQ(std::tuple(found.observed_silent.fences, found.observed_silent.mistakes, found.observed_silent.saved_ns),
            std::tuple(1u, 1u, 0));
  EXPECT_EQ(found.early_fences, 0u);
}

TEST_F(FenceCrashed, ConnectionsThatComeAndGoDoNotHideTheOnesThatAWitnessUses) {
  for (const std::int32_t id : {2, 3}) {
    for (std::uint32_t slot = 1000; slot < 1020; ++slot) {
      const ConnectionId stray{slot, 0, 0};
      machine.step(
          ConnectionNews{slot % 2 == 0 ? Kind::fetches : Kind::heartbeats, stray, incarnation(id), address_of(id)});
      machine.step(ConnectionNews{Kind::closed, stray, incarnation(id)});
    }
  }
  EXPECT_TRUE(fences(evidence(1)));
}

TEST_F(FenceCrashed, AClusterWideConfigOverridesTheFile) {
  constexpr std::string_view key = "hayward.broker.crash.detection";
  EXPECT_EQ(set_config(key, "of"), ErrorCode::invalid_config);
  EXPECT_EQ(set_config(key, "off", "1"), ErrorCode::invalid_config);
  EXPECT_EQ(set_config("hayward.quorum.fast.failover", "no"), ErrorCode::invalid_config);
  set_mode(" off ");
  EXPECT_EQ(report().watched_brokers + report().unwatched_brokers.size(), 0u);
  EXPECT_FALSE(fences(evidence(1)));
  EXPECT_EQ(set_config(key, std::nullopt), ErrorCode::none);
  EXPECT_TRUE(log.contains("hayward.broker.crash.detection is now refused")) << log;
  watch_all();
  EXPECT_TRUE(fences(evidence(1)));
}

TEST_F(FenceCrashed, TheStoredModeDisconnectedMeansRefused) {
  set_mode("disconnected");
  log.clear();
  restart(CrashDetection::off);
  watch_all();
  EXPECT_TRUE(log.contains("no longer exists, so refused applies instead")) << log;
  EXPECT_EQ(report().crash_detection, "refused");
  disconnect(1);
  for (int second = 0; second < 3; ++second) {
    machine.advance_time_ms(1000);
    hear(3);
    finish();
  }
  EXPECT_FALSE(broker(1).fenced);
}

TEST_F(FenceCrashed, OnlyANewHeartbeatUnfencesAndThenOnlyTheLeaseCounts) {
  ASSERT_TRUE(fences(evidence(1)));
  EXPECT_TRUE(beat(1).is_fenced);
  machine.advance_time_ms(1);
  EXPECT_FALSE(beat(1).is_fenced);
  EXPECT_EQ(register_broker(1, 50).error_code, ErrorCode::duplicate_broker_registration);
  watch(1);
  EXPECT_FALSE(fences(evidence(1)));
  EXPECT_TRUE(log.contains("because this process was fenced by mistake before")) << log;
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
}

// Invariant L12 in docs/internals/invariants.md.
TEST_F(FenceCrashed, TheLastReplicaInSyncIsLeftToItsLease) {
  create_topic("pair", 2, {1, 2});
  create_topic("single", 1, {1});
  machine.step(evidence(1));
  finish();
  EXPECT_FALSE(fences(evidence(2)));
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
    restart();
    watch_all();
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
  hear(1);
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

TEST_F(FenceCrashedInSteps, AWitnessThatFailsDuringTheDecisionDoesNotCount) {
  machine.step(end_watch(1, {2}));
  disconnect(2);
  finish();
  EXPECT_FALSE(broker(1).fenced);
}

TEST_F(FenceCrashed, AnUncleanElectionWaitsForTheLease) {
  machine.config.static_configs["unclean.leader.election.enable"] = "true";
  restart();
  watch_all();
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
