// Tests for `hayward quorum`: the states of voters, which nodes can be stopped or removed, and why the leader changed.
#include "tools/server/monitor/quorum/view.h"

#include <gtest/gtest.h>

#include <sstream>

#include "tools/commands/quorum/history.h"
#include "tools/commands/quorum/print.h"
#include "tools/commands/recovery/confirm_leader.h"
#include "tools/lib/base/time_text.h"

namespace hayward::tools {
namespace {

constexpr std::int64_t now_ms = 1'000'000;
constexpr std::int64_t patience_ms = 3000;

// A DescribeQuorum response from leader 1, whose log ends at offset 100.
class QuorumDescription {
 public:
  QuorumDescription() {
    auto& topic = response_.topics.push_back(arena_);
    partition_ = &topic.partitions.push_back(arena_);
    partition_->leader_id = NodeId{1};
    partition_->leader_epoch = Epoch{7};
    partition_->high_watermark = Offset{100};
  }
  QuorumDescription& voter(int id, std::int64_t end = 100, std::int64_t fetched_ago_ms = 10,
                           std::int64_t caught_up_ago_ms = 10) {
    add(partition_->current_voters, id, end, fetched_ago_ms, caught_up_ago_ms);
    return *this;
  }
  QuorumDescription& observer(int id) {
    add(partition_->observers, id, 90, 100, 100);
    return *this;
  }
  // The leader lists a node once for each directory with which it has fetched.
  QuorumDescription& observer_on(int id, DirectoryId directory, std::int64_t fetched_ago_ms) {
    add(partition_->observers, id, 90, fetched_ago_ms, fetched_ago_ms);
    partition_->observers[partition_->observers.size() - 1].replica_directory_id = directory;
    return *this;
  }
  // Java's leader keeps the dates of the fetches when its clock is set back.
  QuorumDescription& set_clock_back(std::int64_t ms) {
    auto& leader = partition_->current_voters[0];
    leader.last_fetch_timestamp = leader.last_caught_up_timestamp = now_ms - ms;
    return *this;
  }
  QuorumView view() const { return make_view(response_, patience_ms); }

 private:
  void add(auto& group, int id, std::int64_t end, std::int64_t fetched_ago_ms, std::int64_t caught_up_ago_ms) {
    auto& r = group.push_back(arena_);
    r.replica_id = NodeId{id};
    r.log_end_offset = Offset{end};
    const std::int64_t is_leader = partition_->leader_id == NodeId{id};
    r.last_fetch_timestamp = is_leader ? now_ms : fetched_ago_ms < 0 ? -1 : now_ms - fetched_ago_ms;
    r.last_caught_up_timestamp = is_leader ? now_ms : caught_up_ago_ms < 0 ? -1 : now_ms - caught_up_ago_ms;
  }

  Arena arena_;
  messages::DescribeQuorumResponse response_;
  messages::DescribeQuorumResponse::PartitionData* partition_;
};

ReplicaState state(const QuorumView& view, int id) { return view.find(NodeId{id})->state; }
bool can_stop(const QuorumView& view, int id) { return may_stop(view, NodeId{id}).allowed; }
bool can_remove(const QuorumView& view, int id) { return may_remove(view, NodeId{id}).allowed; }

const DirectoryId old_disk{*Uuid::parse("BBBBBBBBBBBBBBBBBBBBBA")}, new_disk{*Uuid::parse("ZZZZZZZZZZZZZZZZZZZZZA")};

TEST(QuorumTool, OfTwoObserversWithOneIdTheOneThatHasFetchedLastCounts) {
  for (const QuorumView& view :
       {QuorumDescription().voter(1).observer_on(4, old_disk, 9000).observer_on(4, new_disk, 10).view(),
        QuorumDescription().voter(1).observer_on(4, new_disk, 10).observer_on(4, old_disk, 9000).view()}) {
    EXPECT_EQ(view.find(NodeId{4})->directory, new_disk);
    EXPECT_EQ(view.find(NodeId{4}, old_disk)->state, ReplicaState::silent);
    EXPECT_EQ(view.find(NodeId{1}, old_disk), nullptr);
  }
}

TEST(QuorumTool, IfTheLeadersClockWasSetBackOnlyTheOffsetsCount) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3, 90).set_clock_back(600'000).view();
  EXPECT_FALSE(can_stop(view, 1) || can_stop(view, 2));
  EXPECT_TRUE(
      may_stop(view, NodeId{2}).reason.ends_with("3 is 10 records behind, and the leader's clock was set back"));
  EXPECT_TRUE(can_stop(view, 3));
}

TEST(QuorumTool, AnObserverWithTheIdOfAVoterIsNotThatVoter) {
  const QuorumView view = QuorumDescription().voter(1).observer_on(1, old_disk, 0).view();
  EXPECT_EQ(view.log_end, 100);
  EXPECT_EQ(view.observers[0].state, ReplicaState::current);
  EXPECT_FALSE(can_stop(view, 1));
  EXPECT_TRUE(may_stop(view, view.observers[0]).allowed);
}

TEST(QuorumTool, ARefillNeedsAStoppedVoterOfThisQuorum) {
  const auto objection = [](const QuorumView& view, int lost, int first, int second) {
    return objection_to_refilling(view, NodeId{lost}, {{NodeId{first}, "", Epoch{7}}, {NodeId{second}, "", Epoch{7}}});
  };
  QuorumView view = QuorumDescription().voter(1).voter(2).voter(3, 90, 1000, 1000).view();
  EXPECT_EQ(objection(view, 3, 1, 2), "");
  EXPECT_TRUE(objection(view, 1, 2, 3).contains("found that it leads"));
  EXPECT_TRUE(objection(view, 2, 1, 3).contains("found that it fetches"));
  EXPECT_TRUE(objection(view, 4, 1, 2).contains("expected the voters 1,2,4"));
  view.high_watermark = -1;
  EXPECT_TRUE(objection(view, 3, 1, 2).contains("has not committed"));
}

TEST(QuorumTool, ARefillNeedsAMajorityInTheLeadersEpochAndNoVoterBeyondIt) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3).voter(4).voter(5, 0, -1, -1).view();
  const auto objection = [&](Epoch third, const std::expected<Epoch, std::string>& fourth, bool assumed_down) {
    return objection_to_refilling(view, NodeId{5},
                                  {{NodeId{1}, "", Epoch{7}},
                                   {NodeId{2}, "", Epoch{7}},
                                   {NodeId{3}, "", third},
                                   {NodeId{4}, "", fourth, assumed_down}});
  };
  const std::unexpected<std::string> silent("no answer");
  EXPECT_EQ(objection(Epoch{7}, Epoch{6}, false), "");
  EXPECT_EQ(objection(Epoch{7}, silent, true), "");
  EXPECT_TRUE(objection(Epoch{7}, silent, false).contains("no answer from 4"));
  EXPECT_TRUE(objection(Epoch{7}, Epoch{8}, true).contains("found 4 in epoch 8"));
  EXPECT_TRUE(objection(Epoch{6}, silent, true).contains("expected 3 other voters"));
}

TEST(QuorumTool, AVotersStateDependsOnItsFetches) {
  const QuorumView view = QuorumDescription()
                              .voter(5, 40, 10, -1)
                              .voter(1)
                              .voter(2)
                              .voter(3, 90, 3001, 3001)
                              .voter(4, 0, -1, -1)
                              .observer(9)
                              .view();
  EXPECT_EQ(view.now_ms, now_ms);
  EXPECT_EQ(state(view, 1), ReplicaState::leader);
  EXPECT_EQ(state(view, 2), ReplicaState::current);
  EXPECT_EQ(state(view, 3), ReplicaState::silent);
  EXPECT_EQ(state(view, 4), ReplicaState::silent);
  EXPECT_EQ(state(view, 5), ReplicaState::behind);
  EXPECT_EQ(view.find(NodeId{5})->lag, 60);
  EXPECT_EQ(view.voters.back().id, NodeId{5}) << "voters are sorted by id";
  EXPECT_FALSE(view.find(NodeId{9})->voter);
  EXPECT_EQ(view.find(NodeId{77}), nullptr);
  EXPECT_EQ(view.up_to_date(), 2u);
  EXPECT_FALSE(view.healthy());
}

TEST(QuorumTool, AnyOneOfThreeHealthyVotersCanBeStopped) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3).observer(9).view();
  EXPECT_TRUE(view.healthy());
  EXPECT_EQ(view.spare(), 1u);
  for (const int id : {1, 2, 3, 9}) EXPECT_TRUE(can_stop(view, id)) << id;
  EXPECT_NE(may_stop(view, NodeId{1}).advice.find("SIGTERM"), std::string::npos);
}

TEST(QuorumTool, OnlyTheSilentVoterOfThreeCanBeStopped) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3, 50, 12'000, 12'000).view();
  EXPECT_EQ(view.spare(), 0u);
  EXPECT_FALSE(can_stop(view, 1));
  EXPECT_FALSE(can_stop(view, 2));
  EXPECT_TRUE(can_stop(view, 3));
  const Verdict verdict = may_stop(view, NodeId{2});
  EXPECT_EQ(verdict.reason, "only 1 of 3 voters would be up to date, and 2 are needed: 3 has not fetched for 12.0 s");
  EXPECT_EQ(verdict.advice, "bring 3 up to date first");
}

TEST(QuorumTool, AVoterThatDoesNotAnswerTheToolIsNotUpToDate) {
  QuorumView view = QuorumDescription().voter(1).voter(2).voter(3).view();
  view.voters[2].answers = false;
  EXPECT_FALSE(view.healthy());
  EXPECT_FALSE(can_stop(view, 2));
  EXPECT_TRUE(can_stop(view, 3));
}

TEST(QuorumTool, NoVoterCanBeStoppedInAQuorumOfOneOrTwo) {
  EXPECT_FALSE(can_stop(QuorumDescription().voter(1).view(), 1));
  EXPECT_FALSE(can_remove(QuorumDescription().voter(1).view(), 1));
  const QuorumView two = QuorumDescription().voter(1).voter(2).view();
  EXPECT_FALSE(can_stop(two, 1));
  EXPECT_FALSE(can_stop(two, 2));
  EXPECT_TRUE(can_remove(two, 2)) << "the remaining quorum of one voter is up to date";
}

TEST(QuorumTool, AVoterCanBeRemovedOnlyIfAMajorityOfTheRestIsUpToDate) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3, 50, 12'000, 12'000).view();
  EXPECT_TRUE(can_remove(view, 3));
  EXPECT_FALSE(can_remove(view, 2)) << "only one of the two remaining voters would be up to date";
  const QuorumView four = QuorumDescription().voter(1).voter(2).voter(3).voter(4, 50, 12'000, 12'000).view();
  EXPECT_TRUE(can_remove(four, 2)) << "2 of the 3 remaining voters are up to date";
  EXPECT_FALSE(can_stop(four, 2)) << "only 2 of 4 voters would be up to date";
}

TEST(QuorumTool, AQuorumWithoutCommitsIsNotHealthy) {
  QuorumView view = QuorumDescription().voter(1).voter(2).view();
  view.high_watermark = -1;
  EXPECT_FALSE(view.healthy());
}

TEST(QuorumTool, AResponseWithoutPartitionsGivesAnEmptyView) {
  const QuorumView view = make_view({}, patience_ms);
  EXPECT_TRUE(view.voters.empty());
  EXPECT_EQ(view.find(NodeId{1}), nullptr);
}

LeaderChange change(int epoch, int leader, std::optional<std::int64_t> quiet_ms) {
  return {Epoch{epoch}, NodeId{leader}, 50, now_ms - 60'000, quiet_ms, {NodeId{1}, NodeId{2}}, {}};
}
std::string why(const QuorumView& view, LeaderChange now, LeaderChange before) {
  return why_changed(view, {now, before});
}

TEST(QuorumTool, ExplainsWhyTheLeaderChanged) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3, 50, 12'000, 12'000).view();
  const auto has = [](const std::string& text, const char* part) { return text.find(part) != std::string::npos; };
  EXPECT_EQ(why_changed(view, {}), "");
  EXPECT_TRUE(has(why(view, change(7, 1, 2600), change(6, 3, 0)), "3 led before; it is down"));
  EXPECT_TRUE(has(why(view, change(7, 1, 2600), change(6, 2, 0)), "nothing for 2.6 s: a transfer was slow, or"));
  EXPECT_TRUE(has(why(view, change(7, 1, 300), change(6, 2, 0)), "replaced within 0.3 s"));
  EXPECT_TRUE(has(why(view, change(7, 1, 300), change(6, 1, 0)), "it also led before"));
  EXPECT_TRUE(has(why(view, change(7, 1, 300), change(6, 8, 0)), "no longer a voter"));
  EXPECT_TRUE(has(why(view, change(7, 1, 300), change(4, 2, 0)), "after 2 elections without a winner"));
}

TEST(QuorumTool, PrintsTextAndJson) {
  const QuorumView view = QuorumDescription().voter(1).voter(2).voter(3, 50, 12'000, 12'000).observer(9).view();
  const std::string text = status_text(view, {change(7, 1, 2600), change(6, 3, 0)});
  EXPECT_NE(text.find("leader     1 in epoch 7, for 1 min 0 s"), std::string::npos) << text;
  EXPECT_NE(text.find("NONE CAN FAIL"), std::string::npos) << text;
  EXPECT_NE(text.find("9 (obs.)"), std::string::npos) << text;
  const std::string json = status_json(view, {});
  EXPECT_NE(json.find("\"healthy\":false"), std::string::npos) << json;
  EXPECT_NE(json.find("\"fetched_ago_ms\":12000"), std::string::npos) << json;
  EXPECT_NE(replication_text(view).find("silent"), std::string::npos);
}

TEST(QuorumTool, LongNamesAndLargeNumbersFit120Columns) {
  QuorumView view =
      QuorumDescription().voter(1).voter(2).voter(2110489703, 50, 659'000, 659'000).observer(1243966388).view();
  const std::string address = "my-cluster-controller-3.my-cluster-kafka-brokers.myproject.svc.cluster.local:9090";
  for (ReplicaView& voter : view.voters) {
    voter.address = address;
    voter.program = "Hayward 0.10.0+0123456789ab.modified";
    voter.log_end = voter.lag = 99'000'000'000;
  }
  ControllerAccess access;
  access.servers = address + "," + address;
  for (const std::string& text :
       {status_text(view, {change(7, 1, 2600), change(4, 2, 0)}, access), replication_text(view)}) {
    EXPECT_TRUE(text.contains(address)) << text;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 120u) << text;
  }
}

TEST(QuorumTool, FormatsDurations) {
  EXPECT_EQ(duration_text(0), "0.0 s");
  EXPECT_EQ(duration_text(59'900), "59.9 s");
  EXPECT_EQ(duration_text(250'000), "4 min 10 s");
  EXPECT_EQ(duration_text(7'260'000), "2 h 1 min");
  EXPECT_EQ(duration_text(100'000'000), "1 d 3 h");
}

}  // namespace
}  // namespace hayward::tools
