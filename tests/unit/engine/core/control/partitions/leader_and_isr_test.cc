// Changes of leaders, ISRs and ELRs when brokers are fenced or unfenced or lose directories, and the periodic
// elections.
#include "engine/core/control/partitions/leader_and_isr.h"

#include <gtest/gtest.h>

#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

template <class Act>
void change(TestCluster& cluster, Act&& act) {
  cluster.run([&](const HandlerContext& context, RecordList& records) {
    PartitionChanges changes(context, records);
    act(changes);
    return 0;
  });
}

TEST(LeaderAndIsr, AFencedFollowerIsRemovedFromTheIsr) {
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  cluster.fence({3});
  EXPECT_EQ(cluster.lines, (Lines{"Change a-0 isr [1 2]", "BrokerRegistrationChange v0 3 fence"}));
  EXPECT_EQ(cluster.state("a"), "leader 1 epoch 0/1 isr [1 2]");
}

TEST(LeaderAndIsr, TheFirstReplicaInSyncReplacesAFencedLeader) {
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2, 3}, .isr = {3, 1}});
  cluster.add_topic("b", {.replicas = {2, 3, 1}, .isr = {1, 2, 3}});
  cluster.fence({3});
  EXPECT_EQ(cluster.state("a"), "leader 1 epoch 1/1 isr [1]");
  cluster.fence({1});
  EXPECT_EQ(cluster.state("b"), "leader 2 epoch 1/2 isr [2]");
}

TEST(LeaderAndIsr, BrokersFencedTogetherDoNotBecomeLeaders) {  // cases.md row 8; KAFKA-13173
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  cluster.fence({1, 2});
  EXPECT_EQ(cluster.lines, (Lines{"Change a-0 isr [3] leader 3", "BrokerRegistrationChange v0 1 fence",
                                  "BrokerRegistrationChange v0 2 fence"}));
}

TEST(LeaderAndIsr, WithoutElrTheLastMemberStaysInTheIsr) {
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2}, .isr = {1}});
  cluster.fence({1});
  EXPECT_EQ(cluster.state("a"), "leader -1 epoch 1/1 isr [1]");
  cluster.unfence(2);  // not in sync, so it cannot lead
  EXPECT_EQ(cluster.lines, (Lines{"BrokerRegistrationChange v0 2 unfence"}));
  cluster.unfence(1);
  EXPECT_EQ(cluster.state("a"), "leader 1 epoch 2/2 isr [1]");
}

TEST(LeaderAndIsr, UnchangedPartitionsGetNoRecord) {  // cases.md row 32; KAFKA-16624
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2}, .isr = {1}});
  cluster.fence({1});
  for (int i = 0; i < 3; ++i) {
    change(cluster, [](PartitionChanges& changes) {
      const NodeId to_remove[] = {NodeId{1}};
      generate_leader_and_isr_updates({.to_remove = to_remove}, changes);
      const NodeId to_add[] = {NodeId{2}};
      generate_leader_and_isr_updates({.to_add = to_add}, changes);
    });
    EXPECT_TRUE(cluster.lines.empty());
  }
}

TEST(LeaderAndIsr, ASecondChangeOfAPartitionKeepsTheFirstChange) {
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  change(cluster, [](PartitionChanges& changes) {
    const NodeId first[] = {NodeId{1}};
    generate_leader_and_isr_updates({.to_remove = first}, changes);
    generate_leader_and_isr_updates({.to_remove = first}, changes);
    const NodeId second[] = {NodeId{3}};
    generate_leader_and_isr_updates({.to_remove = second}, changes);
  });
  EXPECT_EQ(cluster.lines, (Lines{"Change a-0 isr [2 3] leader 2", "Change a-0 isr [2]"}));
}

TEST(LeaderAndIsr, UnfencingAnotherBrokerHoldsTheAllowedUncleanElectionsIfTheyFitOneSlice) {
  for (const bool fits : {true, false}) {
    TestController controller({.elr = true});
    controller.start_broker(1);
    controller.start_broker(2);
    for (const char* name : {"clean", "unclean"}) controller.add_topic(name, {.replicas = {1, 2}, .isr = {1}});
    controller.fence({1});
    controller.set_config(2, "unclean", "unclean.leader.election.enable", "true");
    controller.config.partitions_per_slice = fits ? 2 : 1;
    controller.start_broker(3);
    EXPECT_EQ(controller.partition("unclean").leader, fits ? NodeId{2} : no_node);
    EXPECT_EQ(controller.partition("clean").leader, no_node);
  }
}

TEST(LeaderAndIsr, UncleanElectionsHappenOnlyIfTheTopicAllowsThem) {
  TestCluster cluster;
  cluster.add_topic("no", {.replicas = {1, 2}, .isr = {1}});
  cluster.add_topic("yes", {.replicas = {1, 2}, .isr = {1}});
  cluster.set_config(2, "yes", "unclean.leader.election.enable", "true");
  cluster.fence({1});
  EXPECT_EQ(cluster.state("no"), "leader -1 epoch 1/1 isr [1]");
  EXPECT_EQ(cluster.state("yes"), "leader 2 epoch 1/1 isr [2] recovering");
}

TEST(LeaderAndIsr, AllPartitionsAreChangedInSeveralSteps) {
  TestCluster cluster;
  for (int i = 0; i < 25; ++i) cluster.add_topic("t" + std::to_string(i), {.replicas = {1, 2}, .isr = {1, 2}});
  for (int i = 0; i < 5; ++i) cluster.add_topic("last" + std::to_string(i), {.replicas = {1, 2}, .isr = {1}});
  const NodeId to_remove[] = {NodeId{1}};
  cluster.ineligible = {NodeId{1}};
  std::optional<std::uint32_t> from = 0;
  int slices = 0;
  std::size_t records = 0;
  while (from) {
    ASSERT_LT(++slices, 20);
    change(cluster, [&](PartitionChanges& changes) {
      from = generate_leader_and_isr_updates({.to_remove = to_remove}, *from, 4, changes);
    });
    EXPECT_LE(cluster.lines.size(), 4u);
    records += cluster.lines.size();
  }
  EXPECT_EQ(records, 30u);
  EXPECT_TRUE(cluster.image.topics().led_by(NodeId{1}).empty());
}

TEST(LeaderAndIsr, AnOfflineDirectoryAffectsOnlyItsPartitions) {
  TestCluster cluster({.brokers = 0});
  cluster.add_broker({.id = 1, .dirs = {directory(1)}});
  cluster.add_broker({.id = 2});
  cluster.add_topic("here", {.replicas = {1, 2}, .isr = {1, 2}});
  cluster.add_broker({.id = 1, .dirs = {directory(5)}});
  cluster.add_topic("there", {.replicas = {1, 2}, .isr = {1, 2}});
  cluster.add_broker({.id = 1, .dirs = {directory(1), directory(5)}});
  change(cluster, [](PartitionChanges& changes) {
    const DirectoryId lost[] = {directory(1)};
    generate_offline_directory_updates(NodeId{1}, lost, 0, SIZE_MAX, changes);
  });
  EXPECT_EQ(cluster.lines, (Lines{"Change here-0 isr [2] leader 2"}));
}

TEST(LeaderAndIsr, AReplicaInAnOfflineDirectoryIsNotElected) {
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  cluster.add_broker({.id = 2, .dirs = {directory(77)}});  // the directory of its replica is no longer registered
  cluster.fence({1});
  EXPECT_EQ(cluster.state("a"), "leader 3 epoch 1/1 isr [2 3]");
}

class Elr : public ::testing::Test {
 protected:
  void topic(const TestCluster::PartitionState& state) {
    cluster_.add_topic("a", state);
    cluster_.set_config(2, "a", "min.insync.replicas", "2");
  }
  TestCluster cluster_{{.elr = true}};
};

TEST_F(Elr, ReplicasThatLeaveATooSmallIsrStayEligible) {
  topic({.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  cluster_.fence({3});
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 0/1 isr [1 2]");
  cluster_.fence({2});
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 0/2 isr [1] elr [2]");
  cluster_.fence({1});
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/3 isr [] elr [1 2] last_known [1]");
  cluster_.unfence(3);
  EXPECT_EQ(cluster_.lines, (Lines{"BrokerRegistrationChange v0 3 unfence"})) << "broker 3 was not in sync";
  cluster_.unfence(2);
  EXPECT_EQ(cluster_.state("a"), "leader 2 epoch 2/4 isr [2] elr [1]");
}

TEST_F(Elr, AllIsrMembersMoveToTheElrIfTheyAreFencedTogether) {
  topic({.replicas = {1, 2, 3}, .isr = {1, 2, 3}});
  cluster_.fence({1, 2, 3});
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/1 isr [] elr [1 2 3] last_known [1]");
}

TEST_F(Elr, WithMinIsrOneANewLeaderEmptiesTheElr) {
  cluster_.add_topic("a", {.replicas = {1, 2, 3}, .isr = {1, 2, 3}});  // min.insync.replicas is 1
  cluster_.fence({1, 2, 3});
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/1 isr [] elr [1 2 3] last_known [1]");
  cluster_.unfence(2);
  EXPECT_EQ(cluster_.state("a"), "leader 2 epoch 2/2 isr [2]");
}

// Found by hayward-sim with seed 4000360: after ELR was disabled, the next change of a partition removed its ELR. So no
// replica could be elected any more.
TEST_F(Elr, ElrMembersCanStillBeElectedAfterElrWasDisabled) {
  topic({.replicas = {1, 2, 3}, .isr = {1, 2}});
  cluster_.fence({1, 2});
  cluster_.run([](const HandlerContext&, RecordList& records) {
    records::FeatureLevelRecord level;
    level.name = "eligible.leader.replicas.version";
    records.add(level);
    return 0;
  });
  cluster_.fence_after_unclean_shutdown(1);
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/1 isr [] elr [1 2] last_known [1]");
  cluster_.unfence(2);
  EXPECT_EQ(cluster_.state("a"), "leader 2 epoch 2/2 isr [2]");
}

TEST_F(Elr, ABrokerThatLostRecordsIsRemovedFromIsrAndElr) {  // cases.md row 25; KAFKA-18106
  topic({.replicas = {1, 2, 3}, .isr = {1}, .elr = {2}});
  cluster_.fence_after_unclean_shutdown(2);
  EXPECT_EQ(cluster_.lines, (Lines{"Change a-0 elr []", "BrokerRegistrationChange v0 2 fence"}));
  cluster_.fence_after_unclean_shutdown(1);
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/2 isr [] last_known [1]");
}

TEST_F(Elr, TheLastKnownLeaderIsElectedIfNoReplicaIsEligible) {
  topic({.replicas = {1, 2, 3}, .isr = {1}});
  cluster_.fence_after_unclean_shutdown(1);
  cluster_.unfence(2);
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/1 isr [] last_known [1]");
  cluster_.unfence(1);
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 2/2 isr [1] recovering");
}

// Found by hayward-sim with seed 4000360: if a partition had lost its leader before ELR was enabled, its last leader
// was not recorded. So no replica could be elected any more.
TEST_F(Elr, ALeaderThatFailedBeforeElrWasEnabledCanBeElected) {
  topic({.replicas = {1}, .isr = {1}, .leader = -1});
  cluster_.mark_fenced(1, true);
  cluster_.fence_after_unclean_shutdown(1);
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 0/1 isr [] last_known [1]");
  cluster_.unfence(1);
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 1/2 isr [1] recovering");
}

TEST_F(Elr, MinInsyncReplicasIsLimitedToTheReplicationFactor) {
  cluster_.add_topic("a", {.replicas = {1}, .isr = {1}});
  cluster_.set_config(2, "a", "min.insync.replicas", "3");
  cluster_.fence({1});
  EXPECT_EQ(cluster_.state("a"), "leader -1 epoch 1/1 isr [] elr [1] last_known [1]");
  cluster_.unfence(1);
  EXPECT_EQ(cluster_.state("a"), "leader 1 epoch 2/2 isr [1]");
}

TEST_F(Elr, AnUncleanElectionEmptiesTheElr) {
  topic({.replicas = {1, 2, 3}, .isr = {1}, .elr = {2}});
  cluster_.set_config(2, "a", "unclean.leader.election.enable", "true");
  cluster_.mark_fenced(2, true);
  cluster_.fence({1});
  EXPECT_EQ(cluster_.state("a"), "leader 3 epoch 1/1 isr [3] recovering");
}

TEST(PeriodicElections, UncleanElectionsCanBeEnabledForATopicANodeOrTheCluster) {  // cases.md row 28; KAFKA-12670
  for (const std::string_view level : {"topic", "node", "cluster"}) {
    TestCluster cluster;
    cluster.add_topic("a", {.replicas = {1, 2}, .isr = {1}});
    cluster.fence({1});
    const auto scan = [&] {
      change(cluster, [](PartitionChanges& changes) { elect_unclean_leaders(0, 1000, changes); });
    };
    scan();
    EXPECT_TRUE(cluster.lines.empty());
    const std::string_view key = "unclean.leader.election.enable";
    if (level == "topic") cluster.set_config(2, "a", key, "true");
    if (level == "node") cluster.set_config(4, "3000", key, "true");
    if (level == "cluster") cluster.set_config(4, "", key, "true");
    scan();
    EXPECT_EQ(cluster.state("a"), "leader 2 epoch 2/2 isr [2] recovering") << level;
  }
}

TEST(PeriodicElections, APeriodicElectionContinuesWhereTheLastSliceEnded) {
  TestCluster cluster;
  cluster.set_config(4, "", "unclean.leader.election.enable", "true");
  for (int i = 0; i < 5; ++i) cluster.add_topic("t" + std::to_string(i), {.replicas = {1}, .isr = {1}, .leader = -1});
  cluster.set_config(2, "t0", "unclean.leader.election.enable", "false");  // so t0 gets no leader
  std::optional<std::uint32_t> next = 0;
  const auto slice = [&](PartitionChanges& changes) { next = elect_unclean_leaders(*next, 3, changes); };
  change(cluster, slice);
  ASSERT_TRUE(next);
  EXPECT_EQ(cluster.lines.size(), 2u);
  change(cluster, slice);
  EXPECT_FALSE(next);
  EXPECT_EQ(cluster.lines.size(), 2u);
}

TEST(PeriodicElections, PreferredLeadersAreElectedWhenTheyAreInSync) {
  TestCluster cluster;
  cluster.add_topic("a", {.replicas = {1, 2}, .isr = {2, 1}});
  cluster.add_topic("b", {.replicas = {1, 2}, .isr = {2}});
  change(cluster, [](PartitionChanges& changes) { LeaderScan(Election::preferred).advance(SIZE_MAX, changes); });
  EXPECT_EQ(cluster.lines, (Lines{"Change a-0 leader 1"}));
}

}  // namespace
}  // namespace hayward::core
