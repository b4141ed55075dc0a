// What the marks of brokers mean for placements and elections.
#include <gtest/gtest.h>

#include <set>

#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/control/partitions/replica_placer.h"
#include "engine/core/control/topics/alter_partition_reassignments.h"
#include "engine/core/control/topics/create_partitions.h"
#include "engine/core/control/topics/elect_leaders.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

using BrokerSet = std::set<std::int32_t>;

void put_mark(TestCluster& cluster, std::string_view mark, const Ids& brokers) {
  for (const std::int32_t id : brokers) cluster.set_config(4, "", mark_name(mark, NodeId{id}), "any value");
}

auto placement_in(TestCluster& cluster, std::int32_t factor) {
  return cluster.run(
      [&](const HandlerContext& context, RecordList&) { return ReplicaPlacer(context).place(60, factor); });
}

BrokerSet used_brokers(TestCluster& cluster, std::int32_t factor) {
  BrokerSet used;
  const auto placed = placement_in(cluster, factor);
  for (const auto& replicas : placed.value())
    for (const NodeId node : replicas) used.insert(node.value);
  return used;
}

TEST(DrainMark, TheBrokerGetsNothingWhileEnoughOthersAreActive) {
  TestCluster cluster({.brokers = 4});
  put_mark(cluster, drain_mark, {2, 77});
  for (const std::int32_t factor : {1, 2, 3}) EXPECT_EQ(used_brokers(cluster, factor), (BrokerSet{1, 3, 4}));
  EXPECT_EQ(used_brokers(cluster, 4), (BrokerSet{1, 2, 3, 4}));
  EXPECT_FALSE(placement_in(cluster, 5).has_value());
}

TEST(DrainMark, OnlyTheExactNameOfAClusterWideConfigCounts) {
  TestCluster cluster;
  for (const char* name : {"hayward.drain.01", "hayward.drain.", "hayward.drain.1x", "hayward.demote.01"})
    cluster.set_config(4, "", name, "true");
  cluster.set_config(4, "1", "hayward.drain.1", "true");
  EXPECT_EQ(used_brokers(cluster, 1), (BrokerSet{1, 2, 3}));
}

TEST(DrainMark, AnActiveDrainingBrokerIsBetterThanAFencedOrCordonedOne) {
  TestCluster cluster({.brokers = 4});
  put_mark(cluster, drain_mark, {1});
  cluster.mark_fenced(4, true);
  EXPECT_EQ(used_brokers(cluster, 2), (BrokerSet{2, 3}));
  EXPECT_EQ(used_brokers(cluster, 3), (BrokerSet{1, 2, 3}));
  cluster.add_broker({.id = 4, .dirs = {directory(8)}, .cordoned = std::vector{directory(8)}});
  EXPECT_EQ(used_brokers(cluster, 3), (BrokerSet{1, 2, 3}));
  cluster.ineligible = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(used_brokers(cluster, 1), BrokerSet{1});
}

TEST(DrainMark, AFencedDrainingBrokerComesLast) {
  TestCluster cluster({.brokers = 4});
  put_mark(cluster, drain_mark, {1});
  cluster.mark_fenced(1, true);
  cluster.mark_fenced(2, true);
  EXPECT_EQ(used_brokers(cluster, 3), (BrokerSet{2, 3, 4}));
}

TEST(DrainMark, ARackCanBeDrainedButAFencedBrokerDoesNotStandInForADrainingOne) {
  TestCluster cluster({.brokers = 0});
  for (int id = 1; id <= 6; ++id) cluster.add_broker({.id = id, .rack = std::to_string((id - 1) / 2)});
  put_mark(cluster, drain_mark, {5});
  EXPECT_EQ(used_brokers(cluster, 3), (BrokerSet{1, 2, 3, 4, 6}));
  cluster.mark_fenced(6, true);
  EXPECT_EQ(used_brokers(cluster, 3), (BrokerSet{1, 2, 3, 4, 5}));
  EXPECT_EQ(used_brokers(cluster, 1), (BrokerSet{1, 2, 3, 4}));
  put_mark(cluster, drain_mark, {6});
  EXPECT_EQ(used_brokers(cluster, 3), (BrokerSet{1, 2, 3, 4}));
}

TEST(DrainMark, TwoSitesKeepTwoReplicasEach) {
  TestCluster cluster({.brokers = 0});
  for (const int id : {1, 2, 5}) cluster.add_broker({.id = id, .rack = "a"});
  for (const int id : {3, 4, 6}) cluster.add_broker({.id = id, .rack = "b"});
  put_mark(cluster, drain_mark, {3});
  const auto placed = placement_in(cluster, 4);
  for (const auto& replicas : placed.value())
    for (const int id : {4, 6}) EXPECT_EQ(std::ranges::count(replicas, NodeId{id}), 1);
}

TEST(DrainMark, IfADrainingBrokerIsNeededItComesFromTheEmptiestRack) {
  TestCluster cluster({.brokers = 0});
  cluster.add_broker({.id = 1, .rack = "a"});
  for (const int id : {2, 3, 4}) cluster.add_broker({.id = id, .rack = "b", .fenced = id == 4});
  put_mark(cluster, drain_mark, {1, 3});
  EXPECT_EQ(used_brokers(cluster, 2), (BrokerSet{1, 2}));
}

TEST(DrainMark, NeverChangesWhetherAPlacementSucceeds) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    TestCluster cluster({.brokers = 0});
    const std::uint64_t racks = 1 + prng.below(4);
    Ids draining;
    for (int id = 1; id <= 7; ++id) {
      cluster.add_broker({.id = id, .rack = std::to_string(prng.below(racks)), .fenced = prng.chance(1, 3)});
      if (prng.chance(1, 3)) draining.push_back(id);
    }
    const auto factor = static_cast<std::int32_t>(1 + prng.below(8));
    const auto without_marks = placement_in(cluster, factor);
    put_mark(cluster, drain_mark, draining);
    const auto placed = placement_in(cluster, factor);
    ASSERT_EQ(placed.has_value(), without_marks.has_value());
    if (!placed) continue;
    for (const auto& replicas : *placed) {
      EXPECT_EQ(std::set(replicas.begin(), replicas.end()).size(), static_cast<std::size_t>(factor));
      EXPECT_TRUE(cluster.image.cluster().is_active(replicas[0]));
    }
  }
}

class DemoteMark : public ::testing::Test {
 protected:
  DemoteMark() { put_mark(cluster, demote_mark, {1}); }

  std::int32_t leader_of(std::string_view topic, std::int32_t index = 0) const {
    return cluster.partition(topic, index).leader.value;
  }
  void run_scan(Election election) {
    cluster.run([&](const HandlerContext& context, RecordList& records) {
      PartitionChanges changes(context, records);
      return LeaderScan(election).advance(SIZE_MAX, changes);
    });
  }
  auto request_election(std::int8_t type) {
    messages::ElectLeadersRequest request;
    request.election_type = type;
    request.topic_partitions = request.topic_partitions.null();
    const auto response = cluster.run(
        [&](const HandlerContext& context, RecordList& records) { return elect_leaders(context, request, records); });
    return response.replica_election_results[0].partition_result[0];
  }

  TestCluster cluster{{.elr = true}};
};

TEST_F(DemoteMark, OnlyAnActiveReplicaInSyncThatIsNotDemotedTakesOver) {
  cluster.add_broker({.id = 4});
  cluster.add_broker({.id = 5});
  put_mark(cluster, demote_mark, {2});
  cluster.ineligible = {NodeId{4}};
  cluster.set_config(4, "", "unclean.leader.election.enable", "true");
  cluster.add_topic("moves", {.replicas = {1, 2, 3, 4, 5}, .isr = {1, 2, 4, 5}});
  cluster.add_topic("stays", {.replicas = {1, 2, 3, 4}, .isr = {2, 1, 4}});
  run_scan(Election::hand_over);
  EXPECT_EQ(cluster.state("moves"), "leader 5 epoch 1/1 isr [1 2 4 5]");
  EXPECT_EQ(ids(cluster.partition("moves").replicas()), (Ids{1, 2, 3, 4, 5}));
  run_scan(Election::preferred);
  run_scan(Election::hand_over);
  EXPECT_EQ(cluster.state("stays"), "leader 2 epoch 0/0 isr [2 1 4]");
}

TEST_F(DemoteMark, AHandOverObeysTheSettingThatSpreadsLeaders) {
  cluster.config.spread_leaders = true;
  for (const char* name : {"a", "b"}) cluster.add_topic(name, {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  run_scan(Election::hand_over);
  EXPECT_EQ((Ids{leader_of("a"), leader_of("b")}), (Ids{2, 3}));
}

TEST_F(DemoteMark, TheBrokerIsTheLastChoiceWhenLeadersAreFenced) {
  cluster.add_topic("t", {.replicas = {2, 1, 3}, .isr = {2, 1, 3}});
  cluster.fence({2});
  EXPECT_EQ(leader_of("t"), 3);
  cluster.fence({3});
  EXPECT_EQ(leader_of("t"), 1);
}

TEST_F(DemoteMark, ACleanElectionOfTheBrokerComesBeforeAnUncleanOne) {
  cluster.set_config(4, "", "unclean.leader.election.enable", "true");
  cluster.set_config(4, "", "min.insync.replicas", "2");
  cluster.add_topic("isr", {.replicas = {2, 3, 1}, .isr = {2, 1}});
  cluster.add_topic("elr", {.replicas = {2, 3, 1}, .isr = {2}, .elr = {1}});
  cluster.fence({2});
  for (const char* name : {"isr", "elr"}) {
    EXPECT_EQ(leader_of(name), 1);
    EXPECT_EQ(cluster.partition(name).leader_recovery_state, LeaderRecoveryState::recovered);
  }
}

TEST_F(DemoteMark, AnUncleanElectionPrefersAnotherReplica) {
  cluster.add_topic("t", {.replicas = {1, 2, 3}, .isr = {3}});
  cluster.fence({3});
  EXPECT_EQ(request_election(1).error_code, ErrorCode::none);
  EXPECT_EQ(leader_of("t"), 2);
}

TEST_F(DemoteMark, PreferredElectionsGiveNothingBack) {
  cluster.add_topic("t", {.replicas = {1, 2}, .isr = {1, 2}, .leader = 2});
  run_scan(Election::preferred);
  const auto result = request_election(0);
  EXPECT_EQ(result.error_code, ErrorCode::preferred_leader_not_available);
  EXPECT_EQ(result.error_message, "The preferred leader is demoted.");
  EXPECT_EQ(leader_of("t"), 2);
}

TEST_F(DemoteMark, AReassignmentEndsWithAnotherLeader) {
  cluster.add_topic("t", {.replicas = {3, 1, 2}, .isr = {3, 1, 2}});
  messages::AlterPartitionReassignmentsRequest request;
  auto& wanted = request.topics.push_back(cluster.arena, {.name = "t"}).partitions.push_back(cluster.arena);
  wanted.replicas = Array<NodeId>::copy(cluster.arena, std::vector{NodeId{1}, NodeId{2}});
  cluster.run([&](const HandlerContext& context, RecordList& records) {
    return alter_partition_reassignments(context, request, records);
  });
  EXPECT_EQ(ids(cluster.partition("t").replicas()), (Ids{1, 2}));
  EXPECT_EQ(leader_of("t"), 2);
}

TEST_F(DemoteMark, AddedPartitionsBeginWithAnotherLeader) {
  cluster.add_topic("t", {.replicas = {2, 1, 3}, .isr = {2, 1, 3}});
  messages::CreatePartitionsRequest request;
  auto& wanted = request.topics.push_back(cluster.arena, {.name = "t", .count = 7});
  wanted.assignments = wanted.assignments.null();
  cluster.run(
      [&](const HandlerContext& context, RecordList& records) { return create_partitions(context, request, records); });
  EXPECT_EQ(cluster.image.topics().in_isr_of(NodeId{1}).size(), 7u);
  EXPECT_EQ(cluster.image.topics().led_by(NodeId{1}).size(), 0u);
  EXPECT_EQ(cluster.image.topics().imbalanced().size(), 0u);
  for (std::int32_t index = 1; index < 7; ++index) EXPECT_EQ(cluster.partition("t", index).replicas()[2], NodeId{1});
}

TEST_F(DemoteMark, TheBrokerGetsASingleReplicaOnlyIfNoOtherBrokerCan) {
  EXPECT_EQ(used_brokers(cluster, 1), (BrokerSet{2, 3}));
  cluster.mark_fenced(2, true);
  EXPECT_EQ(used_brokers(cluster, 1), BrokerSet{3});
  put_mark(cluster, drain_mark, {3});
  EXPECT_EQ(used_brokers(cluster, 1), BrokerSet{1}) << "broker 3 is about to be stopped for good";
}

TEST_F(DemoteMark, TheOnlyBrokerOfARackStaysAFollower) {
  for (const int id : {1, 2, 3}) cluster.add_broker({.id = id, .rack = id == 1 ? "a" : "b"});
  const auto placed = placement_in(cluster, 2);
  for (const auto& replicas : placed.value()) EXPECT_EQ(replicas[1], NodeId{1});
}

}  // namespace
}  // namespace hayward::core
