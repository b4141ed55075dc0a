// Tests shard 0 with one other shard, both on the test's thread: the mail between them and its order, full mailboxes,
// and heartbeats that arrive after an expired lease was reported.
#include "engine/host/driver/route.h"
#include "tests/unit/engine/host/driver/two_shards.h"

namespace hayward::driver {
namespace {

TEST_F(ShardsTest, ASteadyHeartbeatIsAnsweredByItsShard) {
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4))); }};
  run_both();
  ASSERT_EQ(calls_1_.size(), 1u);
  EXPECT_TRUE(calls_1_[0].starts_with("reply 4 "));
  EXPECT_EQ(log_, std::vector<std::string>{}) << "the controller does not get the request";
}

TEST_F(ShardsTest, TheControllerGetsTheRenewedLeasesBeforeAHeartbeat) {
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4), /*want_fence=*/true)); }};
  run_both();
  EXPECT_EQ(log_, (std::vector<std::string>{"contacts", "request 63 seven " + std::to_string(body_.size())}));
  EXPECT_GT(wakes_0_, 0);
  set_.reply(connection(1, 4), Buffer(as_bytes("answer").begin(), as_bytes("answer").end()));
  set_.reply(connection(0, 9), Buffer(as_bytes("local").begin(), as_bytes("local").end()));
  set_.close_connection(connection(1, 5), "bad");
  run_both();
  EXPECT_EQ(calls_1_, (std::vector<std::string>{"reply 4 answer", "close 5 bad"}));
  EXPECT_EQ(calls_0_, std::vector<std::string>{"reply 9 local"});
}

// Invariant C12: a shard applies the controller's decisions before it answers the heartbeats of an iteration.
TEST_F(ShardsTest, TheControllersDecisionsApplyBeforeHeartbeatsAreAnswered) {
  set_.send(core::WithdrawBroker{broker.id});
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4))); }};
  run_both();
  EXPECT_TRUE(calls_1_.empty());
  EXPECT_EQ(log_.size(), 2u);
}

// If there was no pause, the report of an expired lease waits for only one complete loop iteration of shard 0, even if
// more input arrives.
TEST_F(ShardsTest, AnExpiredLeaseWaitsUntilShard0HasReadItsInput) {
  int iterations_waited = 0;
  for (int i = 0; i < 1000 && log_.empty(); ++i) {
    port_.now += ms_to_ns(10);
    shard_.run_once(true);
    run_controller(3);
    iterations_waited += set_.has_expired_leases_to_report() ? 1 : 0;
  }
  EXPECT_EQ(log_, std::vector<std::string>{"expired"});
  EXPECT_EQ(iterations_waited, 1);
}

// Invariant L4 in docs/internals/invariants.md.
TEST_F(ShardsTest, AfterAPauseAnExpiredLeaseWaitsUntilNoInputIsLeft) {
  run_controller(0);
  run_shard_1(session_ms + 1000);
  for (int i = 0; i < 5; ++i) run_controller(3);
  EXPECT_TRUE(set_.has_expired_leases_to_report());
  run_controller(0);
  EXPECT_FALSE(set_.has_expired_leases_to_report());
  EXPECT_EQ(log_.back(), "expired");
}

// Invariant L4: nobody accepts the new connections of the brokers while shard 0 stands still.
TEST_F(ShardsTest, AStallOfShard0AloneExtendsTheLeasesOfOtherShards) {
  publish_up_to(100);
  const MonoTime stalled_at{port_.now};
  run_shard_1(session_ms + 1000);
  deaf_time_.add({stalled_at, {port_.now}});
  std::int64_t waited_ms = 0;
  for (; std::ranges::count(log_, "expired") == 0 && waited_ms < 2 * session_ms; waited_ms += 10) {
    port_.now += ms_to_ns(10);
    run_both();
  }
  EXPECT_GE(waited_ms, session_ms - 100);
  EXPECT_LE(waited_ms, session_ms + 100);
}

// Invariant L4: the shard tells shard 0 of its pause before it reports the lease.
TEST_F(ShardsTest, APauseOfAShardExtendsItsLeases) {
  port_.now += ms_to_ns(3 * session_ms);
  std::int64_t waited_ms = 0;
  for (; log_.empty() && waited_ms < 2 * session_ms; waited_ms += 10) {
    port_.now += ms_to_ns(10);
    run_both();
  }
  EXPECT_GE(waited_ms, session_ms);
  EXPECT_LE(waited_ms, session_ms + 100);
}

// Invariant L1: the heartbeat arrived at shard 0 on a new connection while the report of the expired lease was in the
// mailbox.
TEST_F(ShardsTest, AHeartbeatAtShard0RenewsAnExpiredLease) {
  run_shard_1(session_ms + 100);
  set_.touch(heartbeat(connection(0, 1)));
  for (int i = 0; i < 3; ++i) run_controller(0);
  EXPECT_FALSE(set_.has_expired_leases_to_report());
  EXPECT_TRUE(std::ranges::find(log_, "expired") == log_.end());
  shard_.run_once(true);
  ASSERT_TRUE(shard_.leases().leases().find(broker.id).has_value()) << "the lease was granted again";
}

TEST_F(ShardsTest, AQueueOfHandshakesExtendsTheLeasesOfOtherShards) {
  run_shard_1(5000);
  deaf_time_.handshakes_queue({port_.now});
  std::int64_t waited_ms = 0;
  for (; log_.empty() && waited_ms < 2 * session_ms; waited_ms += 10) {
    port_.now += ms_to_ns(10);
    run_both();
  }
  EXPECT_GE(waited_ms, session_ms);
  EXPECT_LE(waited_ms, session_ms + 100);
}

TEST_F(ShardsTest, AHeartbeatOvertakesTheRecordsThatTheControllerHasForOthers) {
  for (std::uint32_t slot = 0; slot < 100; ++slot) set_.reply_with_log_bytes(connection(1, slot), {}, {}, {}, true);
  port_.iterations = {[this] { receive(heartbeat(connection(1, 9999))); }};
  run_both();
  ASSERT_EQ(calls_1_.size(), 1U + 8U);
  EXPECT_TRUE(calls_1_[0].starts_with("reply 9999 "));
  while (calls_1_.size() <= 100) {
    run_both();
    ASSERT_FALSE(port_.waits.back()) << "the shard does not sleep while responses wait";
  }
  EXPECT_TRUE(calls_1_.back().starts_with("slice 99 "));
}

TEST_F(ShardsTest, AStalledReplicaIsCutOffByItsShard) {
  set_.cut_off(connection(1, 4));
  run_both();
  EXPECT_EQ(calls_1_, std::vector<std::string>{"close 4 the client does not read"});
}

TEST_F(ShardsTest, LaterMailIsHandledAfterTheExpiredLease) {
  run_shard_1(session_ms + 100);
  port_.iterations = {[this] { receive(heartbeat(connection(1, 4))); }};
  shard_.run_once(true);
  run_controller(1);
  run_controller(0);
  run_controller(0);
  ASSERT_GE(log_.size(), 2u);
  const auto expired = std::ranges::find(log_, "expired");
  ASSERT_TRUE(expired != log_.end());
  EXPECT_TRUE(std::any_of(expired, log_.end(), [](const std::string& line) { return line.starts_with("request 63"); }));
}

TEST_F(ShardsTest, AFullMailboxDoesNotBlockAndLosesNoMail) {
  constexpr std::size_t many = 3 * ShardLink::capacity;
  for (std::uint32_t i = 0; i < many; ++i) set_.reply(connection(1, i), {});
  set_.touch(heartbeat(connection(0, 1)));
  EXPECT_FALSE(set_.flush());
  port_.iterations = {[this] { receive(heartbeat(connection(1, 9999))); }};
  for (int i = 0; i < 5; ++i) run_both();
  EXPECT_TRUE(set_.flush());
  EXPECT_EQ(calls_1_.size(), many + 1);
  EXPECT_TRUE(calls_1_[many].starts_with("reply " + std::to_string(many - 1) + " ") ||
              calls_1_.back().starts_with("reply " + std::to_string(many - 1) + " "));
}

TEST_F(ShardsTest, AnObserversFetchIsAnsweredWhenMoreIsCommitted) {
  publish_up_to(100);
  append(100, "first");
  append(101, "second");
  port_.iterations = {[this] {
    receive(fetch(connection(1, 4), 100));
    receive(fetch(connection(1, 5), 100));
  }};
  run_both();
  EXPECT_TRUE(calls_1_.empty());
  publish_up_to(101);
  run_both();
  EXPECT_EQ(responses_with("|first|"), 2u);
  EXPECT_EQ(responses_with("second"), 0u) << "this record is not committed";
  publish_up_to(102);
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 101)); }};
  run_both();
  EXPECT_EQ(responses_with("|second|"), 1u);
  EXPECT_TRUE(log_.empty()) << "the controller gets no requests";
  run_shard_1(120);
  run_controller(0);
  EXPECT_EQ(log_.back(), "observers");
}

TEST_F(ShardsTest, TheFetchForWhichAResponseWaitsIsReportedAtOnce) {
  publish_up_to(100);
  append(100, "forwarded");
  set_.send(core::PublishLog{leader_, Offset{101}, Offset{0}, {broker.id}});
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 101, broker.id, 101)); }};
  run_both();
  EXPECT_EQ(log_, std::vector<std::string>{"observers"});
}

TEST_F(ShardsTest, TheControllerGetsTheStateOfTheObserversBeforeAFetch) {
  append(100, "before it was published");
  publish_up_to(100);
  append(101, "since");
  publish_up_to(102);
  port_.iterations = {[this] {
    receive(fetch(connection(1, 4), 101));
    receive(fetch(connection(1, 5), 100));
  }};
  run_both();
  EXPECT_EQ(responses_with("|since|"), 1u);
  ASSERT_EQ(log_.size(), 2u);
  EXPECT_EQ(log_[0], "observers");
  EXPECT_TRUE(log_[1].starts_with("request 1 "));
}

// While the controller seems dead, the shard must not send empty responses. Otherwise observers would not notice that
// their leader is dead.
TEST_F(ShardsTest, NoFetchIsAnsweredWhileTheControllerSeemsDead) {
  publish_up_to(100);
  append(100, "late");
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 100)); }};
  run_both();
  run_shard_1(499);
  EXPECT_TRUE(calls_1_.empty());
  port_.now += ms_to_ns(settings_.fetch_timeout_ms);
  shard_.run_once(true);
  EXPECT_TRUE(calls_1_.empty());
  set_.send(core::SignOfLife{{port_.now}});
  run_both();
  EXPECT_EQ(calls_1_.size(), 1u);
}

TEST_F(ShardsTest, BatchesAreNotKeptWhileAnotherNodeLeads) {
  publish_up_to(100);
  append(100, "of epoch 3");
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 100)); }};
  run_both();
  set_.send(core::PublishLog{});
  run_both();
  EXPECT_EQ(calls_1_.size(), 1u) << "the waiting fetch";
  append(101, "as a follower");
  port_.iterations = {[this] { receive(fetch(connection(1, 4), 100)); }};
  run_both();
  EXPECT_TRUE(log_.back().starts_with("request 1 "));
  EXPECT_EQ(responses_with("follower"), 0u);
}

TEST_F(ShardsTest, StopEndsTheNetsOfAllShards) {
  bool stopped = false;
  set_.stop([&] { stopped = true; });
  run_both();
  EXPECT_EQ(calls_0_, std::vector<std::string>{"stop net"});
  EXPECT_EQ(calls_1_, std::vector<std::string>{"stop net"});
  net_0_.stopped();
  EXPECT_FALSE(stopped);
  port_.iterations = {[this] { net_1_.stopped(); }};
  run_both();
  EXPECT_TRUE(stopped);
}

TEST_F(ShardsTest, AConnectionBelongsToTheShardOfItsBroker) {
  EXPECT_EQ(owner_of(heartbeat(connection(0, 1)), 0, 2), std::optional<std::uint16_t>(1));
  EXPECT_EQ(owner_of(heartbeat(connection(1, 1)), 1, 2), std::nullopt);
  EXPECT_EQ(owner_of(heartbeat(connection(0, 1)), 0, 1), std::nullopt);
  core::Request too_large = heartbeat(connection(0, 1));
  too_large.cut = true;
  EXPECT_EQ(owner_of(too_large, 0, 2), std::nullopt);
  EXPECT_EQ(set_.owner_of(heartbeat(connection(0, 1))), std::optional<std::uint16_t>(1));
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100)), std::nullopt) << "this node does not lead";
  publish_up_to(100);
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100)), std::optional<std::uint16_t>(1));
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100, NodeId{3001})), std::nullopt) << "a voter";
  EXPECT_EQ(set_.owner_of(fetch(connection(0, 1), 100, NodeId{-1})), std::nullopt) << "a consumer";
  set_.hand_over(Handover{.to = 1, .fd = 33});
  run_both();
  EXPECT_EQ(calls_1_, std::vector<std::string>{"adopt 33"});
}

}  // namespace
}  // namespace hayward::driver
