// The reasons for changes of the leader, as a voter sees them.
#include "engine/core/node/leader_history.h"

#include <gtest/gtest.h>

#include "engine/core/effect.h"
#include "engine/core/raft/state/quorum.h"

namespace hayward::core {
namespace {

using Reason = LeaderChange::Reason;

class LeaderHistoryTest : public ::testing::Test {
 protected:
  static raft::VoterHistory make_voters() {
    std::vector<Voter> voters;
    for (const int id : {1, 2, 3}) voters.push_back({.id = NodeId{id}, .endpoints = {{"CONTROLLER", "host", 9093, 0}}});
    return raft::VoterHistory(voters);
  }
  void follow(int epoch, int leader) {
    quorum_.follow(Epoch{epoch}, NodeId{leader}, {{"CONTROLLER", "host", 9093, 0}}, mono_never, out_);
  }
  void update_at(std::int64_t ms) { history_.update(quorum_, {{ms_to_ns(ms)}, 1000 + ms}); }
  const LeaderChange& last() const { return history_.last().back(); }

  raft::VoterHistory voters_ = make_voters();
  raft::Quorum quorum_{{NodeId{1}, {}}, voters_, std::nullopt, Epoch{0}};
  Effects out_;
  LeaderHistory history_;
};

TEST_F(LeaderHistoryTest, AFalseAlarmIsForgotten) {
  follow(1, 2);
  update_at(10);
  quorum_.become_prospective(mono_never);
  update_at(100);
  follow(1, 2);
  quorum_.as<raft::Follower>()->fetched = true;
  update_at(200);
  follow(2, 3);
  update_at(60'000);
  EXPECT_EQ(last().reason, Reason::replaced);
  EXPECT_EQ(last().without_leader_ms, 0);
}

TEST_F(LeaderHistoryTest, AResignationCountsEvenIfTheLeaderSeemsToBeBack) {
  for (const int epoch : {1, 3}) {
    const bool hands_over = epoch == 3;
    follow(epoch, 2);
    update_at(10);
    quorum_.note_resignation({Epoch{epoch}, NodeId{2}, hands_over});
    quorum_.as<raft::Follower>()->fetched = true;  // a late response
    update_at(20);
    follow(epoch + 1, 3);
    update_at(30);
    EXPECT_EQ(last().reason, Reason::stopped);
    EXPECT_EQ(last().handed_over, hands_over);
  }
  follow(5, 2);
  update_at(40);
  EXPECT_EQ(last().reason, Reason::replaced);
  EXPECT_FALSE(last().handed_over);
}

TEST_F(LeaderHistoryTest, TheNewsOfATransferCanComeAfterTheNewLeader) {
  follow(1, 2);
  update_at(10);
  follow(2, 3);
  quorum_.note_resignation({Epoch{9}, NodeId{2}, true});
  quorum_.note_resignation({Epoch{1}, NodeId{3}, true});  // it did not lead this epoch
  update_at(20);
  EXPECT_FALSE(last().handed_over);
  quorum_.note_resignation({Epoch{1}, NodeId{2}, true});
  update_at(30);
  EXPECT_TRUE(last().handed_over);
}

TEST_F(LeaderHistoryTest, RecordsWhyTheLeaderChanged) {
  update_at(0);
  EXPECT_TRUE(history_.last().empty());
  follow(1, 2);
  update_at(10);
  update_at(20);
  ASSERT_EQ(history_.last().size(), 1u);
  EXPECT_EQ(last().reason, Reason::first);
  EXPECT_EQ(last().at_wall_ms, 1010);

  quorum_.as<raft::Follower>()->leader_refuses = true;
  update_at(100);
  follow(2, 3);
  update_at(140);
  EXPECT_EQ(last().reason, Reason::stopped);
  EXPECT_EQ(last().before, NodeId{2});
  EXPECT_EQ(last().without_leader_ms, 40);

  quorum_.become_prospective(mono_never);  // the leader has not answered within the fetch timeout
  update_at(200);
  follow(3, 2);
  update_at(300);
  EXPECT_EQ(last().reason, Reason::silent);
  EXPECT_EQ(last().without_leader_ms, 100);

  follow(5, 3);
  update_at(400);
  EXPECT_EQ(last().reason, Reason::replaced);
  EXPECT_EQ(last().without_leader_ms, 0);
  EXPECT_EQ(history_.count(Reason::stopped), 1u);
  EXPECT_EQ(history_.last().size(), 4u);
}

}  // namespace
}  // namespace hayward::core
