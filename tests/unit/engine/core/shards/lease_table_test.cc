// Tests of LeaseTable. L1 to L9 are the lease invariants in docs/internals/invariants.md.
#include "engine/core/shards/lease_table.h"

#include <gtest/gtest.h>

#include "engine/core/shards/lease_updates.h"
#include "schemas/runtime/writer.h"
#include "tests/unit/engine/core/shards/leases.h"

namespace hayward::core {
namespace {

constexpr std::int64_t ms = 1'000'000;
constexpr std::int64_t session = 9000 * ms;
constexpr Offset log_end{1'000};

using Brokers = std::vector<BrokerIncarnation>;

// Runs a loop iteration whenever the table asks for one, until the time `until`. Returns the expired brokers.
Brokers run_until(LeaseTable& leases, MonoTime until) {
  Brokers expired;
  for (MonoTime now = leases.next_wake(); now <= until; now = leases.next_wake()) {
    if (const auto mail = leases.expire(now)) expired.insert(expired.end(), mail->brokers.begin(), mail->brokers.end());
  }
  if (const auto mail = leases.expire(until)) expired.insert(expired.end(), mail->brokers.begin(), mail->brokers.end());
  return expired;
}

// Invariants L1 and L2 in docs/internals/invariants.md.
TEST(LeaseTable, ALeaseExpiresAfterTheSessionAndAtMostOneTickLate) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), no_offset, at(3));
  EXPECT_EQ(run_until(leases, at(9003)), Brokers{});
  EXPECT_EQ(run_until(leases, {9003 * ms + leases.tick_ns()}), Brokers{broker(1)});
  EXPECT_EQ(run_until(leases, at(60'000)), Brokers{}) << "reported only once";
  EXPECT_EQ(leases.size(), 0u);
  EXPECT_EQ(leases.next_wake(), mono_never);
}

TEST(LeaseTable, ALeaseThatHasLostTimeLastsLonger) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), no_offset, at(0), 1700 * ms);
  EXPECT_EQ(run_until(leases, at(10'700)), Brokers{});
  EXPECT_EQ(run_until(leases, at(10'720)), Brokers{broker(1)});
}

// Invariant L1 in docs/internals/invariants.md.
TEST(LeaseTable, TheSessionStartsWhenTheHeartbeatArrived) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), no_offset, at(0));
  EXPECT_EQ(run_until(leases, at(8999)), Brokers{});
  EXPECT_EQ(leases.touch(broker(1), Offset{1}, log_end, at(4000)), LeaseTable::Touch::renewed);
  EXPECT_EQ(leases.touch(broker(1), Offset{1}, log_end, at(3000)), LeaseTable::Touch::renewed) << "an older arrival";
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(4000));
  EXPECT_EQ(run_until(leases, at(13'000)), Brokers{});
  EXPECT_EQ(run_until(leases, at(13'020)), Brokers{broker(1)});
}

// Invariant L5 in docs/internals/invariants.md.
TEST(LeaseTable, AHeartbeatOfAnotherEpochRenewsNoLease) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1, 5), no_offset, at(0));
  EXPECT_EQ(leases.touch(broker(1, 4), Offset{1}, log_end, at(100)), LeaseTable::Touch::no_lease);
  EXPECT_EQ(leases.touch(broker(1, 6), Offset{1}, log_end, at(100)), LeaseTable::Touch::no_lease);
  EXPECT_EQ(leases.touch(broker(2), Offset{1}, log_end, at(100)), LeaseTable::Touch::no_lease);
  EXPECT_EQ(leases.size(), 1u);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(0));
}

TEST(LeaseTable, ALowerOffsetRenewsNoLeaseAndAnOffsetBeyondTheLogIsNotRecorded) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), Offset{10}, at(0));
  EXPECT_EQ(leases.touch(broker(1), Offset{9}, log_end, at(100)), LeaseTable::Touch::lower_offset);
  EXPECT_EQ(leases.touch(broker(1), no_offset, log_end, at(100)), LeaseTable::Touch::lower_offset);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(0));
  EXPECT_EQ(leases.ignored_heartbeats(), 2u);
  EXPECT_EQ(leases.touch(broker(1), log_end, log_end, at(100)), LeaseTable::Touch::renewed);
  EXPECT_EQ(leases.find(NodeId{1})->offset, Offset{10});
  EXPECT_EQ(leases.touch(broker(1), Offset{999}, log_end, at(100)), LeaseTable::Touch::renewed);
  EXPECT_EQ(leases.find(NodeId{1})->offset, Offset{999});
}

TEST(LeaseTable, ANewIncarnationReplacesTheOldLease) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1, 5), Offset{70}, at(0));
  leases.grant(broker(1, 8), no_offset, at(1000));
  EXPECT_EQ(leases.find(NodeId{1})->broker, broker(1, 8));
  EXPECT_EQ(leases.find(NodeId{1})->offset, no_offset) << "the old epoch's offset does not count";
  EXPECT_EQ(run_until(leases, at(10'000)), Brokers{});
  EXPECT_EQ(run_until(leases, at(10'020)), Brokers{broker(1, 8)});
}

// A heartbeat at another shard can cause a second grant of a lease. If the next incarnation of the broker has already
// registered, the second grant must have no effect.
TEST(LeaseTable, AGrantForAnOlderEpochDoesNotReplaceTheLease) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1, 9), no_offset, at(0));
  leases.grant(broker(1, 5), no_offset, at(10));
  EXPECT_EQ(leases.find(NodeId{1})->broker, broker(1, 9));
  EXPECT_EQ(run_until(leases, at(9020)), Brokers{broker(1, 9)});
}

TEST(LeaseTable, ASecondGrantNeverShortensTheLease) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), Offset{3}, at(1000));
  leases.grant(broker(1), no_offset, at(0));
  EXPECT_EQ(leases.find(NodeId{1})->offset, Offset{3});
  EXPECT_EQ(run_until(leases, at(10'000)), Brokers{});
}

// Invariant L1 in docs/internals/invariants.md.
TEST(LeaseTable, AnEarlierHeartbeatExtendsANewLease) {
  LeaseTable leases(session, at(0));
  leases.touch(broker(1), Offset{5}, log_end, at(100));  // the controller has not handled this heartbeat yet
  leases.touch(broker(1), Offset{6}, log_end, at(2100));
  leases.touch(broker(1), Offset{4}, log_end, at(2200));    // a lower offset than before: ignored
  leases.touch(broker(1, 4), Offset{9}, log_end, at(100));  // a heartbeat of an old broker epoch: ignored
  leases.touch(broker(1), Offset{6}, log_end, at(2300));
  leases.touch(broker(2), Offset{3}, log_end, at(2300));
  leases.grant(broker(1), Offset{5}, at(100));
  leases.grant(broker(2), Offset{4}, at(100));
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(2300));
  EXPECT_EQ(leases.find(NodeId{2})->last_contact, at(100)) << "a lower offset than the recorded one";
}

// Invariant L1 in docs/internals/invariants.md.
TEST(LeaseTable, AHeartbeatBeforeAResetExtendsTheNextLease) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(2), no_offset, at(0));
  leases.touch(broker(1), Offset{5}, log_end, at(100));
  leases.touch(broker(1), Offset{6}, log_end, at(2100));
  leases.touch(broker(2), Offset{6}, log_end, at(2200));
  leases.reset(Epoch{8});
  leases.grant(broker(1), Offset{5}, at(100));
  leases.grant(broker(2), Offset{5}, at(100));
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(2100));
  EXPECT_EQ(leases.find(NodeId{2})->last_contact, at(2200));
  leases.touch(broker(3), Offset{7}, log_end, at(2300));
  leases.reset(Epoch{9});
  leases.touch(broker(3), Offset{4}, log_end, at(2400));
  leases.grant(broker(3), Offset{4}, at(100));
  EXPECT_EQ(leases.find(NodeId{3})->last_contact, at(2400)) << "offsets from before the reset do not count";
}

// Invariant L5 in docs/internals/invariants.md.
TEST(LeaseTable, AHeartbeatOfAnOlderEpochIsNotRemembered) {
  LeaseTable leases(session, at(0));
  leases.touch(broker(1, 6), Offset{42}, log_end, at(5000));
  // The arrival of this heartbeat is recorded, but not its offset, because the offset is beyond the end of the log.
  leases.touch(broker(1, 6), Offset{1'000'000'000}, log_end, at(6000));
  leases.touch(broker(1, 6), Offset{42}, log_end, at(7000));
  leases.touch(broker(1, 5), Offset{42}, log_end, at(7500));
  leases.grant(broker(1, 6), Offset{42}, at(1000));
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(7000));
}

TEST(LeaseTable, ADroppedLeaseIsNotReportedAsExpired) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), no_offset, at(0));
  leases.drop(NodeId{1});
  leases.drop(NodeId{7});
  leases.grant(broker(2), no_offset, at(0));  // this lease reuses the entry of the dropped one
  EXPECT_EQ(run_until(leases, at(20'000)), Brokers{broker(2)});
}

// Invariant L9 in docs/internals/invariants.md.
TEST(LeaseTable, AResetRemovesAllLeasesAndSetsTheControllerEpoch) {
  LeaseTable leases(session, at(0));
  leases.reset(Epoch{3});
  leases.grant(broker(1), no_offset, at(0));
  leases.reset(Epoch{4});
  leases.grant(broker(2), no_offset, at(0));
  const auto mail = leases.expire(at(9020));
  ASSERT_TRUE(mail.has_value());
  EXPECT_EQ(mail->controller_epoch, Epoch{4});
  EXPECT_EQ(mail->brokers, Brokers{broker(2)});
}

TEST(LeaseTable, ExpiredLeasesAreOrderedByBrokerId) {
  LeaseTable leases(session, at(0));
  for (const std::int32_t id : {5, 1, 3}) leases.grant(broker(id), no_offset, at(0));
  EXPECT_EQ(run_until(leases, at(9020)), (Brokers{broker(1), broker(3), broker(5)}));
}

// Invariant L8 in docs/internals/invariants.md.
TEST(LeaseTable, LeasesWorkAtTheHighestPossibleTimes) {
  const std::int64_t far_ms = INT64_MAX / ms - 100'000;  // after 292 years of uptime
  LeaseTable leases(session, at(far_ms));
  leases.grant(broker(1), no_offset, at(far_ms));
  EXPECT_EQ(run_until(leases, at(far_ms + 9000)), Brokers{});
  EXPECT_EQ(run_until(leases, at(far_ms + 9020)), Brokers{broker(1)});
}

TEST(LeaseTable, LeasesExpireInTimeForAnySessionTimeout) {
  for (const std::int64_t session_ms : {1, 10, 300, 9000, 600'000}) {
    LeaseTable leases(session_ms * ms, at(0));
    leases.grant(broker(1), no_offset, at(0));
    EXPECT_EQ(run_until(leases, at(session_ms)), Brokers{}) << session_ms;
    EXPECT_EQ(run_until(leases, {session_ms * ms + leases.tick_ns() + 1}), Brokers{broker(1)}) << session_ms;
  }
}

Buffer heartbeat_head(std::int32_t id, std::int64_t epoch, std::int64_t offset) {
  Buffer body(22);
  Writer writer(body);
  writer.write_i32(id);
  writer.write_i64(epoch);
  writer.write_i64(offset);
  return body;
}

ClusterAccess everyone_allowed() {
  ClusterAccess access;
  access.replace(std::make_shared<const AccessRules>(AuthorizerConfig{}));
  return access;
}

TEST(LeaseMessages, OnlyAHeartbeatRequestRenewsALease) {
  LeaseTable leases(session, at(0));
  ClusterAccess access = everyone_allowed();
  leases.grant(broker(1), no_offset, at(0));
  const Buffer body = heartbeat_head(1, 5, 7);
  Request request;
  request.api_key = 62;
  request.body = body;
  request.arrival = at(50);
  renew_lease(leases, access, request, log_end);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(0));
  request.api_key = broker_heartbeat_api_key;
  request.body = Bytes(body).first(19);
  renew_lease(leases, access, request, log_end);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(0)) << "the body is incomplete";
  request.body = body;
  renew_lease(leases, access, request, log_end);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(50));
  EXPECT_EQ(leases.find(NodeId{1})->offset, Offset{7});
}

// A heartbeat renews a lease only if the access rules are known and give the sender the right to CLUSTER_ACTION.
TEST(LeaseMessages, AHeartbeatWithoutPermissionRenewsNoLease) {
  LeaseTable leases(session, at(0));
  leases.grant(broker(1), no_offset, at(0));
  const Buffer body = heartbeat_head(1, 5, 7);
  Request request;
  request.api_key = broker_heartbeat_api_key;
  request.body = body;
  request.arrival = at(50);
  ClusterAccess access;
  renew_lease(leases, access, request, log_end);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(0));
  AuthorizerConfig config;
  config.enabled = true;
  EXPECT_TRUE(apply_lease_effect(leases, access, PublishClusterAccess{std::make_shared<const AccessRules>(config)}));
  renew_lease(leases, access, request, log_end);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(0)) << "the client is not a super user yet";
  config.super_users = {"User:ANONYMOUS"};
  EXPECT_TRUE(apply_lease_effect(leases, access, PublishClusterAccess{std::make_shared<const AccessRules>(config)}));
  renew_lease(leases, access, request, log_end);
  EXPECT_EQ(leases.find(NodeId{1})->last_contact, at(50));
}

TEST(LeaseMessages, EffectsChangeTheLeases) {
  LeaseTable leases(session, at(0));
  ClusterAccess access;
  EXPECT_TRUE(apply_lease_effect(leases, access, GrantLease{broker(1), Offset{4}, at(1)}));
  EXPECT_EQ(leases.find(NodeId{1})->offset, Offset{4});
  EXPECT_TRUE(apply_lease_effect(leases, access, DropLease{NodeId{1}}));
  EXPECT_EQ(leases.size(), 0u);
  apply_lease_effect(leases, access, GrantLease{broker(1), Offset{4}, at(1)});
  EXPECT_TRUE(apply_lease_effect(leases, access, ResetLeases{Epoch{2}}));
  EXPECT_EQ(leases.size(), 0u);
  EXPECT_FALSE(apply_lease_effect(leases, access, Stopped{}));
}

}  // namespace
}  // namespace hayward::core
