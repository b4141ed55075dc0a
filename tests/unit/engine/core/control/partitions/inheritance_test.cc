// How leaderships are spread over the brokers, and who gets them when a broker fails.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "engine/core/control/partitions/replica_placer.h"
#include "tests/unit/engine/core/control/cluster.h"

namespace hayward::core {
namespace {

using Placed = std::vector<std::vector<NodeId>>;

void add_brokers_in_racks(TestCluster& cluster, int brokers, int racks) {
  for (int id = 1; id <= brokers; ++id) cluster.add_broker({.id = id, .rack = std::to_string(id % racks)});
}

Placed place_topics(TestCluster& cluster, int topics, std::size_t partitions, std::int32_t factor) {
  return cluster.run([&](const HandlerContext& context, RecordList&) {
    ReplicaPlacer placer(context);
    Placed all;
    for (int i = 0; i < topics; ++i) {
      const Placed topic = placer.place(partitions, factor).value();
      all.insert(all.end(), topic.begin(), topic.end());
    }
    return all;
  });
}

TEST(Inheritance, LeadersAreLevelAndNobodyInheritsMoreThanTwiceItsShare) {
  for (const int racks : {1, 3, 4}) {
    TestCluster cluster({.brokers = 0});
    add_brokers_in_racks(cluster, 12, racks);
    for (const int partitions : {1, 3, 6, 12, 30, 50}) {
      SCOPED_TRACE(std::to_string(racks) + " racks, topics of " + std::to_string(partitions));
      std::map<NodeId, int> leads;
      std::map<std::pair<NodeId, NodeId>, int> inherits;
      for (const auto& replicas : place_topics(cluster, 12000 / partitions, static_cast<std::size_t>(partitions), 3)) {
        ++leads[replicas[0]];
        ++inherits[{replicas[0], replicas[1]}];
      }
      for (const auto& [id, count] : leads) EXPECT_NEAR(count, 1000, 150);  // five standard deviations
      for (const auto& [pair, count] : inherits) EXPECT_LE(count * 11, 2 * leads[pair.first]);
    }
  }
}

TEST(Inheritance, ATopicWithAPartitionForEachBrokerLoadsAllEqually) {
  for (const int racks : {1, 2, 3, 4}) {
    TestCluster cluster({.brokers = 0});
    add_brokers_in_racks(cluster, 12, racks);
    std::map<NodeId, int> held;
    for (const auto& replicas : place_topics(cluster, 1, 24, 3)) {
      for (const NodeId id : replicas) ++held[id];
    }
    for (const auto& [id, count] : held) EXPECT_EQ(count, 6) << racks << " racks";
  }
}

TEST(Inheritance, ReplicasAndLeadersUseAsManyRacksAsPossible) {
  for (int racks = 1; racks <= 7; ++racks) {
    TestCluster cluster({.brokers = 0});
    add_brokers_in_racks(cluster, 7, racks);
    for (int factor = 1; factor <= 7; ++factor) {
      std::set<int> leading;
      for (const auto& replicas : place_topics(cluster, 1, static_cast<std::size_t>(racks), factor)) {
        std::set<int> used;
        for (const NodeId id : replicas) used.insert(id.value % racks);
        EXPECT_EQ(std::ssize(used), std::min(factor, racks));
        leading.insert(replicas[0].value % racks);
      }
      EXPECT_EQ(std::ssize(leading), racks);
    }
  }
}

// Creates 300 topics with one partition, each with its own request, and counts them by their preferred leaders.
void create_300_topics(TestCluster& cluster, std::map<int, int>& preferred) {
  cluster.check_invariants = false;
  for (int i = 0; i < 300; ++i) {
    const Ids replicas = ids(place_topics(cluster, 1, 1, 3)[0]);
    Ids isr = replicas;
    std::erase_if(isr, [&](int id) { return !cluster.image.cluster().broker(NodeId{id})->active(); });
    cluster.add_topic("t" + std::to_string(cluster.next_offset().value), {.replicas = replicas, .isr = isr});
    ++preferred[replicas[0]];
  }
}

TEST(Inheritance, ABrokerThatHasJustRestartedGetsItsEvenShare) {
  TestCluster cluster;
  std::map<int, int> before, after;
  create_300_topics(cluster, before);
  cluster.fence({1});
  cluster.unfence(1);
  create_300_topics(cluster, after);
  for (const int id : {1, 2, 3}) EXPECT_NEAR(after[id], 100, 40) << "broker " << id;
}

// New topics are often the busiest ones, so they must not gather on one broker.
TEST(Inheritance, ANewAndEmptyBrokerGetsItsEvenShare) {
  TestCluster cluster;
  std::map<int, int> before, after;
  create_300_topics(cluster, before);
  cluster.add_broker({.id = 4});
  create_300_topics(cluster, after);
  for (const int id : {1, 2, 3, 4}) EXPECT_NEAR(after[id], 75, 35) << "broker " << id;
}

TEST(Inheritance, TopicsThatAreCreatedDuringARollingRestartAreSpreadEvenly) {
  TestCluster cluster;
  std::map<int, int> preferred;
  for (const int id : {1, 2, 3}) {
    cluster.fence({id});
    create_300_topics(cluster, preferred);
    cluster.unfence(id);
    create_300_topics(cluster, preferred);
  }
  for (const int id : {1, 2, 3}) EXPECT_NEAR(preferred[id], 600, 90) << "broker " << id;
}

TEST(Inheritance, ExistingPartitionsChangeNeitherTheLeadersNorTheFollowersOfNewOnes) {
  for (const int racks : {1, 3}) {
    TestCluster empty({.brokers = 0}), used({.brokers = 0});
    add_brokers_in_racks(empty, 6, racks);
    add_brokers_in_racks(used, 6, racks);
    for (int i = 0; i < 7; ++i) {
      const std::string number = std::to_string(i);
      used.add_topic("not-preferred" + number, {.replicas = {1, 2, 3}, .isr = {2, 3}});
      used.add_topic("moving" + number, {.replicas = {4, 5}, .isr = {5}, .adding = {4}, .removing = {5}});
    }
    for (const std::size_t partitions : {1u, 4u, 6u, 20u}) {
      EXPECT_EQ(place_topics(used, 10, partitions, 3), place_topics(empty, 10, partitions, 3));
    }
  }
}

// The number of partitions in the cluster stays the same if an old topic is deleted for each new one.
TEST(Inheritance, TopicsThatReplaceEachOtherHaveDifferentSecondReplicas) {
  TestCluster cluster({.brokers = 6});
  std::set<std::pair<NodeId, NodeId>> pairs;
  for (int i = 0; i < 100; ++i) {
    for (const auto& replicas : place_topics(cluster, 1, 6, 3)) pairs.emplace(replicas[0], replicas[1]);
  }
  EXPECT_EQ(pairs.size(), 6u * 5);
}

TEST(Inheritance, OnRequestTheInSyncReplicaWithTheFewestLeadershipsIsElected) {
  for (const bool spread : {false, true}) {
    TestCluster cluster({.brokers = 4});
    cluster.config.spread_leaders = spread;
    for (int i = 0; i < 2; ++i) cluster.add_topic("own" + std::to_string(i), {.replicas = {2}, .isr = {2}});
    for (int i = 0; i < 8; ++i)
      cluster.add_topic("t" + std::to_string(i), {.replicas = {1, 2, 3, 4}, .isr = {1, 2, 3}});
    cluster.fence({1});
    EXPECT_EQ(cluster.image.topics().led_by(NodeId{2}).size(), spread ? 5u : 10u);
    EXPECT_EQ(cluster.image.topics().led_by(NodeId{3}).size(), spread ? 5u : 0u);
  }
}

}  // namespace
}  // namespace hayward::core
