// Tests BrokerRegistration requests.
#include <gtest/gtest.h>

#include "tests/unit/engine/core/control/brokers/test_controller.h"

namespace hayward::core {
namespace {

using messages::BrokerRegistrationRequest;

void expect_refused(TestController& controller, const BrokerRegistrationRequest& request, ErrorCode error) {
  const auto response = controller.handle(request);
  EXPECT_EQ(response.error_code, error);
  EXPECT_EQ(response.broker_epoch, BrokerEpoch{-1});
  EXPECT_EQ(controller.lines, Lines{});
}

TEST(RegisterBroker, ANewBrokerIsFencedAndItsEpochIsTheNextOffset) {
  TestController controller;
  controller.write_no_ops(5);
  const std::int64_t next = controller.log_end();
  EXPECT_EQ(controller.handle(controller.registration(1, 1)).broker_epoch, BrokerEpoch{next});
  EXPECT_EQ(controller.lines, Lines{"RegisterBroker v4 1 epoch " + std::to_string(next) + " fenced"});
  EXPECT_EQ(controller.broker(1).register_offset, Offset{next});
  EXPECT_EQ(controller.leases.size(), 0u) << "the first heartbeat starts the lease";
}

TEST(RegisterBroker, ABrokerOfAnotherClusterIsRefused) {  // cases.md row 13; KAFKA-13528
  TestController controller;
  auto request = controller.registration(1, 1);
  request.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  expect_refused(controller, request, ErrorCode::inconsistent_cluster_id);
}

TEST(RegisterBroker, ABrokerCanHaveAtMostAThousandDirectories) {
  TestController controller;
  std::vector<DirectoryId> dirs;
  while (dirs.size() <= 1000) dirs.push_back(DirectoryId{Uuid{9, 1000 + dirs.size()}});
  auto request = controller.registration(1, 1);
  request.log_dirs = Array<DirectoryId>(std::span<const DirectoryId>(dirs));
  expect_refused(controller, request, ErrorCode::invalid_registration);
  request.log_dirs = Array<DirectoryId>(std::span<const DirectoryId>(dirs).first(1000));
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
}

TEST(RegisterBroker, ANewIncarnationIsRefusedWhileTheOldLeaseIsValid) {
  TestController controller;
  controller.start_broker(1);
  controller.advance_time_ms(8000);
  controller.handle(controller.heartbeat(1));
  EXPECT_EQ(controller.advance_time_ms(8990), Ids{});
  expect_refused(controller, controller.registration(1, 2), ErrorCode::duplicate_broker_registration);
  EXPECT_EQ(controller.advance_time_ms(30), Ids{1});
  EXPECT_EQ(controller.handle(controller.registration(1, 2)).error_code, ErrorCode::none);
}

TEST(RegisterBroker, HeartbeatsOfAFencedBrokerRenewItsLeaseToo) {
  TestController controller;
  controller.register_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = true;
  controller.handle(heartbeat);
  controller.advance_time_ms(8000);
  expect_refused(controller, controller.registration(1, 2), ErrorCode::duplicate_broker_registration);
}

TEST(RegisterBroker, ANewIncarnationIsAcceptedIfTheOldOneSentNoHeartbeat) {
  TestController controller;
  const BrokerEpoch first = controller.register_broker(1, 1);
  const BrokerEpoch second = controller.register_broker(1, 2);
  EXPECT_GT(second, first) << "broker epochs rise (invariant C8)";
}

TEST(RegisterBroker, AfterAFailoverANewIncarnationOfAFencedBrokerIsAccepted) {  // cases.md row 5; KAFKA-19130
  TestController controller;
  controller.start_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = true;
  EXPECT_TRUE(controller.handle(heartbeat).is_fenced);
  expect_refused(controller, controller.registration(1, 2), ErrorCode::duplicate_broker_registration);
  controller.fail_over();
  EXPECT_EQ(controller.handle(controller.registration(1, 2)).error_code, ErrorCode::none);
}

TEST(RegisterBroker, TheLeaseEndsWhenTheBrokerIsAllowedToShutDown) {
  for (const bool failover : {false, true}) {
    TestController controller;
    controller.start_broker(1);
    controller.start_broker(2);
    controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
    auto heartbeat = controller.heartbeat(1);
    heartbeat.want_shut_down = true;
    EXPECT_FALSE(controller.handle(heartbeat).should_shut_down);
    expect_refused(controller, controller.registration(1, 2), ErrorCode::duplicate_broker_registration);
    controller.handle(controller.heartbeat(2));
    EXPECT_TRUE(controller.handle(heartbeat).should_shut_down);
    EXPECT_FALSE(controller.leases.find(NodeId{1}).has_value());
    if (failover) controller.fail_over();
    const BrokerEpoch epoch = controller.start_broker(1, 2);
    EXPECT_EQ(controller.handle(heartbeat).error_code, ErrorCode::stale_broker_epoch)
        << "the old incarnation must not get the new lease";
    EXPECT_EQ(controller.leases.find(NodeId{1})->broker.epoch, epoch);
  }
}

TEST(RegisterBroker, AZooKeeperBrokerIsRefused) {
  TestController controller;
  auto request = controller.registration(1, 1);
  request.is_migrating_zk_broker = true;
  expect_refused(controller, request, ErrorCode::broker_id_not_registered);
}

TEST(RegisterBroker, InvalidLogDirectoriesAreRefused) {
  TestController controller;
  controller.register_broker(1);
  for (const std::vector<DirectoryId>& dirs : {std::vector<DirectoryId>{},
                                               {DirectoryId{Uuid{0, 99}}},
                                               {directory_unassigned, directory(2)},
                                               {directory(2), directory(3), directory(2)},
                                               {directory(2), directory(1)}}) {
    auto request = controller.registration(2, 1);
    request.log_dirs = Array<DirectoryId>(std::span(dirs));
    expect_refused(controller, request, ErrorCode::invalid_registration);
  }
}

TEST(RegisterBroker, ADirectoryCanMoveToAnotherBroker) {
  TestController controller;
  controller.register_broker(1);
  controller.unregister(1);
  auto request = controller.registration(2, 1);
  request.log_dirs.push_back(controller.arena, directory(1));
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
  EXPECT_EQ(controller.handle(controller.registration(2, 1)).error_code, ErrorCode::none);
  EXPECT_EQ(controller.handle(controller.registration(1, 1)).error_code, ErrorCode::none);
}

TEST(RegisterBroker, DirectoriesAreIgnoredBelowMetadataVersion17) {
  TestController controller({.metadata_version = 16});
  auto request = controller.registration(1, 1);
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
  EXPECT_TRUE(controller.broker(1).log_dirs.empty());
  EXPECT_EQ(controller.lines, Lines{"RegisterBroker v2 1 epoch 1 fenced"});
  request.log_dirs = {};
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
}

TEST(RegisterBroker, AnUnknownSecurityProtocolIsRefused) {
  for (const std::int16_t protocol : std::initializer_list<std::int16_t>{-1, 4, 32767}) {
    TestController controller;
    auto request = controller.registration(1, 1);
    request.listeners[0].security_protocol = protocol;
    expect_refused(controller, request, ErrorCode::invalid_registration);
  }
}

TEST(RegisterBroker, TheBrokerMustSupportTheFinalizedLevels) {
  TestController controller({.metadata_version = 20});
  auto request = controller.registration(1, 1);
  request.features[0].min_supported_version = 21;
  expect_refused(controller, request, ErrorCode::unsupported_version);
  request.features[0].min_supported_version = 7;
  request.features[0].max_supported_version = 19;
  expect_refused(controller, request, ErrorCode::unsupported_version);
  request.features[0].min_supported_version = 25;  // the minimum is above the maximum
  expect_refused(controller, request, ErrorCode::unsupported_version);
}

TEST(RegisterBroker, AnUnknownFeatureIsAcceptedIfItSupportsLevelZero) {
  TestController controller;
  auto request = controller.registration(1, 1);
  auto& feature = request.features.push_back(controller.arena);
  feature.name = "no.such.version";
  feature.min_supported_version = 1;
  feature.max_supported_version = 3;
  expect_refused(controller, request, ErrorCode::unsupported_version);
  feature.min_supported_version = 0;
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
}

TEST(RegisterBroker, MetadataVersionIsRequired) {
  TestController controller;
  auto request = controller.registration(1, 1);
  request.features[0].name = "something.version";
  request.features[0].min_supported_version = 0;
  expect_refused(controller, request, ErrorCode::invalid_registration);
}

TEST(RegisterBroker, ABrokerThatLacksAFinalizedFeatureIsRefused) {
  TestController controller({.elr = true});
  auto request = controller.registration(1, 1);
  request.features[2].name = "other.version";
  expect_refused(controller, request, ErrorCode::unsupported_version);
  TestController kraft({.kraft_version = 1});
  request.features[1].name = "another.version";
  expect_refused(kraft, request, ErrorCode::unsupported_version);
  TestController neither;
  EXPECT_EQ(neither.handle(request).error_code, ErrorCode::none);
}

TEST(RegisterBroker, WithoutElrTheLastIsrMemberStaysInTheIsr) {
  TestController controller;
  controller.start_broker(1);
  controller.add_topic("t1", {.replicas = {1}, .isr = {1}});
  controller.advance_time_ms(9020);
  controller.register_broker(1, 2);
  EXPECT_EQ(controller.lines.size(), 1u) << "only the registration is written";
  EXPECT_TRUE(controller.partition("t1").in_isr(NodeId{1}));
}

TEST(RegisterBroker, TheOldIncarnationIsRemovedFromIsrsBeforeTheNewOneIsRegistered) {
  TestController controller;
  controller.check_invariants = false;  // broker 1 leads t1 although it is fenced
  const BrokerEpoch epoch = controller.register_broker(1, 1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  const std::int64_t next = controller.log_end();
  const BrokerEpoch second = controller.register_broker(1, 2);
  EXPECT_EQ(controller.lines,
            (Lines{"Change t1-0 isr [2] leader 2", "RegisterBroker v4 1 epoch " + std::to_string(next) + " fenced"}));
  EXPECT_GT(second, epoch);
  EXPECT_EQ(controller.broker(1).register_offset, Offset{next + 1}) << "the register offset is higher than the epoch";
}

TEST(RegisterBroker, AnUncleanRestartRemovesTheBrokerFromElrs) {  // cases.md row 25; KAFKA-18106, KAFKA-15586
  for (const bool clean : {true, false}) {
    TestController controller({.elr = true});
    const BrokerEpoch epoch = controller.register_broker(1, 1);
    controller.start_broker(2);
    controller.set_config(2, "t1", "min.insync.replicas", "2");
    controller.add_topic("t1", {.replicas = {1, 2}, .isr = {2}, .elr = {1}});
    auto request = controller.registration(1, 2);
    request.previous_broker_epoch = clean ? epoch : BrokerEpoch{-1};
    EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
    EXPECT_EQ(controller.lines.size(), clean ? 1u : 2u);
    EXPECT_EQ(controller.partition("t1").in_elr(NodeId{1}), clean);
  }
}

TEST(RegisterBroker, ShutdownsCountAsUncleanBelowRequestVersion3) {
  TestController controller({.elr = true});
  const BrokerEpoch epoch = controller.register_broker(1, 1);
  controller.start_broker(2);
  controller.set_config(2, "t1", "min.insync.replicas", "2");
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {2}, .elr = {1}});
  auto request = controller.registration(1, 2);
  request.previous_broker_epoch = epoch;
  controller.call(2, [&](const HandlerContext& context, RecordList& list) {
    return register_broker(context, controller.lives, controller.kraft_version, request, list);
  });
  EXPECT_FALSE(controller.partition("t1").in_elr(NodeId{1}));
}

TEST(RegisterBroker, TheSameIncarnationKeepsItsEpochAndState) {  // cases.md row 7; KAFKA-16952, KAFKA-16757
  TestController controller;
  const BrokerEpoch epoch = controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  auto request = controller.registration(1, 1);
  request.log_dirs.push_back(controller.arena, directory(31));
  EXPECT_EQ(controller.handle(request).broker_epoch, epoch);
  EXPECT_EQ(controller.lines, Lines{"RegisterBroker v4 1 epoch " + std::to_string(epoch.value) + " unfenced"});
  EXPECT_EQ(controller.partition("t1").leader_epoch, LeaderEpoch{0});
  EXPECT_TRUE(controller.leases.find(NodeId{1}).has_value()) << "the broker keeps its lease";
  EXPECT_EQ(controller.broker(1).log_dirs.size(), 2u);

  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_shut_down = true;
  controller.handle(heartbeat);
  controller.handle(request);
  EXPECT_EQ(controller.lines, Lines{"RegisterBroker v4 1 epoch " + std::to_string(epoch.value) + " unfenced shutdown"});
}

TEST(RegisterBroker, ANewIncarnationEndsTheOldLease) {
  TestController controller;
  controller.start_broker(1);
  controller.advance_time_ms(9020);
  controller.handle(controller.heartbeat(1));
  controller.fail_over();  // broker 1 is not fenced, so it gets a new lease
  EXPECT_EQ(controller.leases.size(), 1u);
  controller.advance_time_ms(9020);
  controller.register_broker(1, 2);
  EXPECT_EQ(controller.leases.size(), 0u);
  EXPECT_EQ(controller.advance_time_ms(20'000), Ids{});
}

TEST(RegisterBroker, ControllerIdsAndDuplicateListenersAreAccepted) {
  TestController controller;
  auto request = controller.registration(100, 1);  // the id of the controller is also 100
  auto& again = request.listeners.push_back(controller.arena);
  again.name = "PLAINTEXT";
  again.host = "elsewhere";
  again.port = 0;
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
  ASSERT_EQ(controller.broker(100).endpoints.size(), 1u) << "the last listener with a name replaces the others";
  EXPECT_EQ(controller.broker(100).endpoints[0].host, "elsewhere");
  request.listeners = {};
  EXPECT_EQ(controller.handle(request).error_code, ErrorCode::none);
}

TEST(RegisterBroker, ANegativeIdIsRefused) {
  TestController controller;
  for (const std::int32_t id : {-1, INT32_MIN})
    expect_refused(controller, controller.registration(id, 1), ErrorCode::invalid_request);
}

}  // namespace
}  // namespace hayward::core
