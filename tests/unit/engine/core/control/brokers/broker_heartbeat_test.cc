// Tests BrokerHeartbeat, except for controlled shutdown.
#include <gtest/gtest.h>

#include "tests/unit/engine/core/control/brokers/test_controller.h"

namespace hayward::core {
namespace {

using Answer = messages::BrokerHeartbeatResponse;

void expect_answer(const Answer& answer, bool caught_up, bool fenced, bool shut_down) {
  EXPECT_EQ(answer.error_code, ErrorCode::none);
  EXPECT_EQ(answer.is_caught_up, caught_up);
  EXPECT_EQ(answer.is_fenced, fenced);
  EXPECT_EQ(answer.should_shut_down, shut_down);
}

Lines fence_of(int id) { return {"BrokerRegistrationChange v0 " + std::to_string(id) + " fence"}; }
Lines unfence_of(int id) { return {"BrokerRegistrationChange v0 " + std::to_string(id) + " unfence"}; }

TEST(BrokerHeartbeat, AnUnknownBrokerOrEpochGetsStaleBrokerEpoch) {  // cases.md row 11; PR 12274
  TestController controller;
  auto heartbeat = controller.heartbeat(5);
  Answer answer = controller.handle(heartbeat);
  EXPECT_EQ(answer.error_code, ErrorCode::stale_broker_epoch);
  EXPECT_FALSE(answer.is_caught_up);
  EXPECT_TRUE(answer.is_fenced);
  EXPECT_FALSE(answer.should_shut_down);
  const BrokerEpoch epoch = controller.start_broker(5);
  for (const std::int64_t other : {epoch.value - 1, epoch.value + 1, std::int64_t{-1}}) {
    heartbeat = controller.heartbeat(5);
    heartbeat.broker_epoch = BrokerEpoch{other};
    heartbeat.want_fence = true;
    EXPECT_EQ(controller.handle(heartbeat).error_code, ErrorCode::stale_broker_epoch);
    EXPECT_EQ(controller.lines, Lines{}) << "a request with an old epoch changes nothing (invariant C9)";
  }
}

TEST(BrokerHeartbeat, AReplacedBrokerThatShutsDownGetsStaleBrokerEpoch) {  // cases.md row 20; AutoMQ 3465
  TestController controller;
  const BrokerEpoch loser = controller.register_broker(1, 1);
  controller.register_broker(1, 2);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.broker_epoch = loser;
  heartbeat.want_shut_down = true;
  EXPECT_EQ(controller.handle(heartbeat).error_code, ErrorCode::stale_broker_epoch);
}

TEST(BrokerHeartbeat, AFencedBrokerStaysFencedIfItWantsTo) {
  TestController controller;
  controller.register_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = true;
  heartbeat.current_metadata_offset = Offset{-1};
  expect_answer(controller.handle(heartbeat), false, true, false);
  heartbeat.current_metadata_offset = controller.broker(1).register_offset;
  expect_answer(controller.handle(heartbeat), true, true, false);
  EXPECT_EQ(controller.lines, Lines{});
}

TEST(BrokerHeartbeat, AFencedBrokerIsUnfencedAfterItHasCaughtUp) {
  TestController controller;
  controller.register_broker(1);
  controller.write_no_ops(3);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.current_metadata_offset = Offset{controller.broker(1).register_offset.value - 1};
  expect_answer(controller.handle(heartbeat), false, true, false);
  EXPECT_EQ(controller.lines, Lines{});
  heartbeat.current_metadata_offset = controller.broker(1).register_offset;
  expect_answer(controller.handle(heartbeat), true, false, false);
  EXPECT_EQ(controller.lines, unfence_of(1));
  EXPECT_TRUE(controller.leases.find(NodeId{1}));
}

TEST(BrokerHeartbeat, AnUnfencedBrokerBecomesLeaderOfPartitionsWithoutLeader) {
  TestController controller;
  controller.register_broker(1);
  controller.register_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1}, .leader = -1});
  controller.add_topic("t2", {.replicas = {2, 1}, .isr = {2}, .leader = -1});
  EXPECT_FALSE(controller.handle(controller.heartbeat(1)).is_fenced);
  EXPECT_EQ(controller.lines, (Lines{unfence_of(1)[0], "Change t1-0 leader 1"}));
  EXPECT_EQ(controller.partition("t2").leader, no_node) << "broker 1 is not in the ISR";
}

TEST(BrokerHeartbeat, AFencedBrokerMayAlwaysStopImmediately) {
  TestController controller;
  controller.register_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_shut_down = true;
  for (int i = 0; i < 2; ++i) {
    expect_answer(controller.handle(heartbeat), true, true, true);
    EXPECT_EQ(controller.lines, fence_of(1));
  }
}

// Found by hayward-sim with seed 2000784: a broker sent its request to shut down over a second connection. After that,
// the controller handled an older heartbeat from the first connection.
TEST(BrokerHeartbeat, AnOldHeartbeatDoesNotUnfenceABrokerThatMayStop) {
  TestController controller;
  controller.start_broker(1);
  const auto old_heartbeat = controller.heartbeat(1);
  auto heartbeat = old_heartbeat;
  heartbeat.want_shut_down = true;
  expect_answer(controller.handle(heartbeat), true, true, true);
  EXPECT_EQ(controller.handle(old_heartbeat).error_code, ErrorCode::stale_broker_epoch);
  EXPECT_TRUE(controller.broker(1).fenced);
  EXPECT_FALSE(controller.state_of(1).has_lease()) << "another process with this id must be able to register";
  expect_answer(controller.handle(heartbeat), true, true, true);
}

TEST(BrokerHeartbeat, AHeartbeatWithoutAChangeWritesNoRecords) {
  TestController controller;
  controller.start_broker(1);
  expect_answer(controller.handle(controller.heartbeat(1)), true, false, false);
  EXPECT_EQ(controller.lines, Lines{});
}

TEST(BrokerHeartbeat, ABrokerCanAskToBeFenced) {
  TestController controller;
  controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = true;
  expect_answer(controller.handle(heartbeat), true, true, false);
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [2] leader 2", fence_of(1)[0]}));
}

TEST(BrokerHeartbeat, ALeaderThatWantsFencingAndShutdownStopsImmediately) {
  TestController controller;
  controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = heartbeat.want_shut_down = true;
  expect_answer(controller.handle(heartbeat), true, true, true);
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [2] leader 2", fence_of(1)[0]}));
}

TEST(BrokerHeartbeat, RemovingAFollowerKeepsTheLeaderEpoch) {  // cases.md row 17; KAFKA-15021
  TestController controller;
  controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  auto heartbeat = controller.heartbeat(2);
  heartbeat.want_fence = true;
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [1]", fence_of(2)[0]}));
  EXPECT_EQ(controller.partition("t1").leader_epoch, LeaderEpoch{0});
  EXPECT_EQ(controller.partition("t1").partition_epoch, PartitionEpoch{1});
}

TEST(BrokerHeartbeat, AHeartbeatWithALowerOffsetIsIgnoredAndLoggedOnce) {  // KIP-631
  TestController controller;
  controller.start_broker(1);
  const Offset recorded = controller.state_of(1).metadata_offset;
  controller.advance_time_ms(5000);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.current_metadata_offset = Offset{recorded.value - 1};
  heartbeat.want_shut_down = true;
  expect_answer(controller.handle(heartbeat), true, false, false);
  EXPECT_EQ(controller.lines, Lines{}) << "the broker must not be shut down";
  ASSERT_EQ(controller.effects.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<LogLine>(controller.effects[0]));
  controller.handle(heartbeat);
  EXPECT_TRUE(controller.effects.empty()) << "only the first ignored heartbeat is logged";
  const BrokerLife state = controller.state_of(1);
  EXPECT_EQ(state.ignored_heartbeats, 2u);
  EXPECT_EQ(state.metadata_offset, recorded);
  EXPECT_EQ(controller.advance_time_ms(4020), Ids{1}) << "an ignored heartbeat does not renew the lease";
}

TEST(BrokerHeartbeat, TheRecordedOffsetIsResetByANewIncarnationOrController) {
  TestController controller;
  controller.start_broker(1);
  controller.fail_over();
  auto heartbeat = controller.heartbeat(1);
  heartbeat.current_metadata_offset = no_offset;
  expect_answer(controller.handle(heartbeat), false, false, false);
  EXPECT_EQ(controller.state_of(1).ignored_heartbeats, 0u);
  controller.advance_time_ms(9020);
  controller.register_broker(1, 2);
  heartbeat = controller.heartbeat(1);
  heartbeat.current_metadata_offset = no_offset;
  heartbeat.want_fence = true;
  expect_answer(controller.handle(heartbeat), false, true, false);
}

TEST(BrokerHeartbeat, AnOffsetBeyondTheLogEndIsNotRecorded) {
  TestController controller;
  controller.start_broker(1);
  const Offset recorded = controller.state_of(1).metadata_offset;
  auto heartbeat = controller.heartbeat(1);
  heartbeat.current_metadata_offset = Offset{controller.log_end()};
  expect_answer(controller.handle(heartbeat), true, false, false);
  EXPECT_EQ(controller.state_of(1).metadata_offset, recorded);
  heartbeat.current_metadata_offset = recorded;
  expect_answer(controller.handle(heartbeat), true, false, false);
  EXPECT_EQ(controller.state_of(1).ignored_heartbeats, 0u);
}

TEST(BrokerHeartbeat, ALateHeartbeatRenewsTheLeaseAndItsOffsetIsRecorded) {  // cases.md row 2; KAFKA-15019
  TestController controller;
  const BrokerEpoch epoch = controller.register_broker(1);
  const auto heartbeat = controller.heartbeat(1);
  const auto update = controller.call(2, [&](const HandlerContext& context, RecordList&) {
    return note_late_heartbeat(context, controller.lives, heartbeat);
  });
  ASSERT_TRUE(update.has_value());
  Effects out;
  controller.lives.apply(*update, out);
  ASSERT_EQ(out.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<GrantLease>(out[0]));
  EXPECT_EQ(controller.lives.of({NodeId{1}, epoch}).metadata_offset, heartbeat.current_metadata_offset);
  EXPECT_TRUE(controller.broker(1).fenced) << "a late heartbeat does not unfence the broker";
}

TEST(BrokerHeartbeat, AnOfflineDirectoryIsRemovedFromIsrsAndFromTheRegistration) {  // cases.md row 22; KAFKA-15364
  TestController controller;
  auto request = controller.registration(1, 1);
  request.log_dirs.push_back(controller.arena, directory(31));
  controller.handle(request);
  controller.handle(controller.heartbeat(1));
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}, .directories = {directory(31), directory(2)}});
  controller.add_topic("t2", {.replicas = {1, 2}, .isr = {1, 2}, .directories = {directory(1), directory(2)}});
  auto heartbeat = controller.heartbeat(1);
  heartbeat.offline_log_dirs.push_back(controller.arena, directory(31));
  heartbeat.offline_log_dirs.push_back(controller.arena, directory(77));  // not registered, therefore ignored
  expect_answer(controller.handle(heartbeat), true, false, false);
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [2] leader 2", "BrokerRegistrationChange v2 1 dirs [1]"}));
  EXPECT_EQ(controller.partition("t2").leader, NodeId{1});
  heartbeat.current_metadata_offset = controller.image.last_offset();
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{}) << "the directory has already been removed";
  controller.fail_over();
  EXPECT_EQ(controller.broker(1).log_dirs, std::vector<DirectoryId>{directory(1)});
}

TEST(BrokerHeartbeat, TheRegistrationKeepsItsDirectoriesIfAllAreOffline) {
  TestController controller;
  controller.start_broker(1);
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  auto heartbeat = controller.heartbeat(1);
  heartbeat.offline_log_dirs.push_back(controller.arena, directory(1));
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, (Lines{"Change t1-0 isr [2] leader 2", "BrokerRegistrationChange v2 1"}));
  EXPECT_EQ(controller.broker(1).log_dirs, std::vector<DirectoryId>{directory(1)});
  heartbeat.current_metadata_offset = controller.image.last_offset();
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{"BrokerRegistrationChange v2 1"}) << "Kafka repeats this record, too";
}

TEST(BrokerHeartbeat, FencingWithOfflineDirectoriesChangesEachPartitionOnce) {
  TestController controller;
  auto request = controller.registration(1, 1);
  request.log_dirs.push_back(controller.arena, directory(31));
  controller.handle(request);
  controller.handle(controller.heartbeat(1));
  controller.start_broker(2);
  controller.add_topic("t1", {.replicas = {1, 2}, .isr = {1, 2}});
  auto heartbeat = controller.heartbeat(1);
  heartbeat.want_fence = true;
  heartbeat.offline_log_dirs.push_back(controller.arena, directory(1));
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines,
            (Lines{"Change t1-0 isr [2] leader 2", fence_of(1)[0], "BrokerRegistrationChange v2 1 dirs [31]"}));
}

TEST(BrokerHeartbeat, AnUnfencedBrokerDoesNotLeadPartitionsInOfflineDirectories) {
  TestController controller;
  auto request = controller.registration(1, 1);
  request.log_dirs.push_back(controller.arena, directory(31));
  controller.handle(request);
  controller.add_topic("t1", {.replicas = {1}, .isr = {1}, .leader = -1, .directories = {directory(31)}});
  controller.add_topic("t2", {.replicas = {1}, .isr = {1}, .leader = -1, .directories = {directory(1)}});
  auto heartbeat = controller.heartbeat(1);
  heartbeat.offline_log_dirs.push_back(controller.arena, directory(31));
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines,
            (Lines{unfence_of(1)[0], "Change t2-0 leader 1", "BrokerRegistrationChange v2 1 dirs [1]"}));
}

TEST(BrokerHeartbeat, OfflineDirectoriesAreIgnoredBelowMetadataVersion17) {
  TestController controller({.metadata_version = 16});
  controller.start_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.offline_log_dirs.push_back(controller.arena, directory(1));
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{});
}

TEST(BrokerHeartbeat, CordonedDirectoriesAreWrittenIfTheyHaveChanged) {
  TestController controller;
  controller.start_broker(1);
  auto heartbeat = controller.heartbeat(1);
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{}) << "null means that the broker does not know its cordoned directories yet";
  heartbeat.cordoned_log_dirs = {};
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{"BrokerRegistrationChange v3 1 cordoned []"})
      << "an empty list differs from no list";
  heartbeat.cordoned_log_dirs.push_back(controller.arena, directory(1));
  heartbeat.cordoned_log_dirs.push_back(controller.arena, directory(55));  // unregistered directories are accepted
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{"BrokerRegistrationChange v3 1 cordoned [1 55]"});
  std::swap(heartbeat.cordoned_log_dirs[0], heartbeat.cordoned_log_dirs[1]);
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{}) << "the order does not matter";
  EXPECT_FALSE(controller.broker(1).has_uncordoned_dirs());
}

TEST(BrokerHeartbeat, CordonedDirectoriesAreIgnoredBelowMetadataVersion30) {
  TestController controller({.metadata_version = 29});
  controller.start_broker(1);
  auto heartbeat = controller.heartbeat(1);
  heartbeat.cordoned_log_dirs = {};
  controller.handle(heartbeat);
  EXPECT_EQ(controller.lines, Lines{});
}

}  // namespace
}  // namespace hayward::core
