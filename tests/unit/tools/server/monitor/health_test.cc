// /readyz and /livez: each reason alone makes a node unready.
#include "tools/server/monitor/health.h"

#include <gtest/gtest.h>

namespace hayward::tools {
namespace {

class HealthTest : public testing::Test {
 protected:
  HealthTest() {
    report_.node_id = NodeId{2};
    report_.state = "follower";
    report_.known_leader = report_.leader_id = NodeId{1};
    report_.has_recent_leader = report_.has_caught_up = true;
    report_.at.mono.ns = now_ns_;
    report_.applied = report_.high_watermark = Offset{100};
    self().id = report_.node_id;
    self().state = ReplicaState::current;
  }

  ReplicaView& self() { return quorum_.voters.empty() ? quorum_.voters.emplace_back() : quorum_.voters.front(); }
  Status status() const {
    return {.shards = shards_,
            .controller = controller_,
            .history = history_,
            .report = &report_,
            .quorum = &quorum_,
            .events = {},
            .now_ns = now_ns_};
  }
  std::string ready() const {
    const HttpResponse response = readyz(status());
    return std::to_string(response.status) + " " + response.body;
  }

  std::int64_t now_ns_ = ms_to_ns(100'000);
  std::vector<metrics::ShardMetrics> shards_{1};
  metrics::ControllerMetrics controller_;
  History history_{{shards_, controller_}};
  core::Report report_;
  QuorumView quorum_;
};

TEST_F(HealthTest, AVoterOrObserverThatLacksRecordsIsNotReady) {
  EXPECT_EQ(ready(), "200 ready\n");
  self().lag = 7;
  for (const ReplicaState state : {ReplicaState::behind, ReplicaState::silent}) {
    self().state = state;
    EXPECT_EQ(ready(), "503 7 records of the leader's log are missing\n");
  }
  std::swap(quorum_.voters, quorum_.observers);
  EXPECT_EQ(ready(), "503 7 records of the leader's log are missing\n");
}

TEST_F(HealthTest, ANodeThatHasNeverCaughtUpIsNotReadyAlthoughTheLeaderRemembersItAsCurrent) {
  report_.has_caught_up = false;
  EXPECT_EQ(ready(), "503 this node has not caught up with the leader since its start\n");
}

TEST_F(HealthTest, ANodeThatHasNotAppliedAllCommittedRecordsIsNotReady) {
  report_.applied = Offset{99};
  EXPECT_EQ(ready(), "503 committed records are still being applied\n");
  report_.applied = Offset{100};
  report_.unapplied_records = 1;
  EXPECT_EQ(ready(), "503 committed records are still being applied\n");
}

TEST_F(HealthTest, AFollowerNeedsALeaderAndALeaderMustBeActive) {
  report_.leader_id = no_node;
  EXPECT_EQ(ready(), "200 ready\n") << "a silence below the fetch timeout";
  report_.has_recent_leader = false;
  EXPECT_EQ(ready(), "503 no leader of the quorum answers\n");
  report_.state = "leader";
  EXPECT_EQ(ready(), "503 this leader cannot commit yet\n");
  report_.is_active = true;
  EXPECT_EQ(ready(), "200 ready\n");
}

TEST_F(HealthTest, AHangingWriteMakesANodeUnreadyButNotDead) {
  controller_.unwritten_since_ns = static_cast<std::uint64_t>(now_ns_ - ms_to_ns(60'000));
  EXPECT_EQ(ready(), "503 a write to the metadata log has taken 60 s so far\n");
  EXPECT_EQ(livez(status()).status, 200);
}

TEST_F(HealthTest, ASilentControllerIsFirstUnreadyAndThenDead) {
  now_ns_ += ms_to_ns(6000);
  EXPECT_EQ(ready(), "503 the controller has not answered for 6 s\n");
  EXPECT_EQ(livez(status()).status, 200);
  now_ns_ += ms_to_ns(5000);
  EXPECT_EQ(livez(status()).status, 503);
}

}  // namespace
}  // namespace hayward::tools
