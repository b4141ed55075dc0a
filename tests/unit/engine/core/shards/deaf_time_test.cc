// The time in which the controller could not listen does not count as silence of a broker (invariant L4).
#include "engine/core/shards/deaf_time.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "engine/core/limits.h"
#include "engine/core/shards/shard_leases.h"
#include "tests/unit/engine/core/shards/leases.h"

namespace hayward::core {
namespace {

class DeafTimeTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t session_ms = 9000;

  DeafTimeTest() { account.leases_reset({Epoch{3}}, at(0)); }

  // Reports a lease as often as it is granted again. Returns when it has really ended.
  MonoTime end_of_lease(MonoTime last_heartbeat) const {
    std::vector<LeaseTable::Lease> report{
        {broker(1), last_heartbeat, Offset{5}, last_heartbeat + ms_to_ns(session_ms)}};
    for (const GrantLease& again : account.review(Epoch{3}, report).extended) {
      EXPECT_EQ(again.from, last_heartbeat);
      EXPECT_EQ(again.recorded, Offset{5});
      report[0].deadline = again.from + ms_to_ns(session_ms) + again.extra_ns;
    }
    EXPECT_EQ(account.review(Epoch{3}, report).expired.brokers, std::vector{broker(1)}) << "lost time counts once";
    return report[0].deadline;
  }

  DeafTime account{session_ms};
};

TEST_F(DeafTimeTest, OnlyTheTimeAfterTheLastHeartbeatCounts) {
  account.add({at(10'000), at(40'000)});
  EXPECT_EQ(end_of_lease(at(8000)), at(47'000));
  EXPECT_EQ(end_of_lease(at(25'000)), at(49'000));
  EXPECT_EQ(end_of_lease(at(41'000)), at(50'000));
}

TEST_F(DeafTimeTest, TheLastSessionOfALongLeaseBeginsEarlierByItsPauses) {
  account.add({at(20'000), at(23'000)});
  account.add({at(30'000), at(40'000)});
  const auto session_before = [&](std::int64_t end_ms) {
    const std::vector<LeaseTable::Lease> report{{broker(1), at(0), Offset{5}, at(end_ms)}};
    return account.review(Epoch{3}, report).expired.session_began;
  };
  EXPECT_EQ(session_before(30'500), at(18'000));
  EXPECT_EQ(session_before(44'000), at(25'000));
  EXPECT_EQ(session_before(50'000), at(41'000));
}

TEST_F(DeafTimeTest, APauseOfSeveralShardsCountsOnce) {
  account.add({at(20'000), at(30'000)});
  account.add({at(5000), at(12'000)});
  account.add({at(11'000), at(21'000)});
  account.add({at(6000), at(9000)});
  EXPECT_EQ(end_of_lease(at(4000)), at(38'000));
}

TEST_F(DeafTimeTest, ManyPausesWithLittleTimeBetweenThemAllCount) {
  for (std::int64_t pause = 0; pause < 500; ++pause) account.add({at(pause * 3010), at(pause * 3010 + 3000)});
  EXPECT_EQ(end_of_lease(at(0)), at(500 * 3000 + session_ms));
}

TEST_F(DeafTimeTest, AfterAnEarlyElectionTheBrokersHaveTimeToFindThisNode) {
  account.leases_reset({Epoch{3}, ms_to_ns(1700)}, at(1000));
  EXPECT_EQ(end_of_lease(at(1000)), at(11'700));
  EXPECT_EQ(end_of_lease(at(3000)), at(12'000));
}

TEST_F(DeafTimeTest, AQueueOfHandshakesCountsOnlyAfterTheActivation) {
  account.handshakes_queue(at(20'000));
  account.handshakes_queue(at(max_reconnect_sessions * session_ms));
  EXPECT_EQ(end_of_lease(at(0)), at(29'000));
}

TEST_F(DeafTimeTest, TheLeasesOfAnEarlierEpochAreNeitherExtendedNorReported) {
  account.add({at(1000), at(5000)});
  const std::vector<LeaseTable::Lease> report{{broker(1), at(0), no_offset, at(session_ms)}};
  const DeafTime::Verdict verdict = account.review(Epoch{2}, report);
  EXPECT_TRUE(verdict.extended.empty());
  EXPECT_TRUE(verdict.expired.brokers.empty());
}

TEST(Pauses, AnIdleLoopIsNotPausedButALateOneIsEvenWithoutLeases) {
  ShardLeases shard(9000, 2000, at(0));
  while (shard.next_wake() < at(60'000)) EXPECT_FALSE(shard.begin_iteration(shard.next_wake()).has_value());
  shard.begin_iteration(at(60'000));
  const std::optional<Pause> pause = shard.begin_iteration(at(63'000));
  EXPECT_EQ(pause.value_or(Pause{}).begin, at(60'000));
  EXPECT_EQ(pause.value_or(Pause{}).end, at(63'000));
}

}  // namespace
}  // namespace hayward::core
