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
      for (const auto& replicas : place_topics(cluster, 1200 / partitions, static_cast<std::size_t>(partitions), 3)) {
        ++leads[replicas[0]];
        ++inherits[{replicas[0], replicas[1]}];
      }
      for (const auto& [id, count] : leads) EXPECT_NEAR(count, 100, 5);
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

TEST(Inheritance, AnEmptyBrokerGetsMoreButNotAllNewPartitions) {
  TestCluster cluster({.brokers = 12});
  for (int id = 1; id <= 11; ++id) cluster.add_topic("t" + std::to_string(id), {.replicas = {id}, .isr = {id}});
  int on_empty = 0;
  for (int i = 0; i < 300; ++i) on_empty += place_topics(cluster, 1, 1, 3)[0][0] == NodeId{12} ? 1 : 0;
  EXPECT_GT(on_empty, 50);
  EXPECT_LT(on_empty, 120);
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
