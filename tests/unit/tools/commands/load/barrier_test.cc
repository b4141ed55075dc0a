// Tests for the barrier between the threads of a load, for merging their results, and for placing replicas.
#include "tools/commands/load/barrier.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

#include "tools/commands/load/runner.h"
#include "tools/commands/load/topics.h"

namespace hayward::tools {
namespace {

TEST(LoadBarrier, NoThreadPassesBeforeAllHaveArrived) {
  constexpr std::size_t threads = 4;
  constexpr int rounds = 500;
  LoadBarrier barrier(threads);
  std::atomic<int> entered = 0;
  std::atomic<bool> early = false;
  std::vector<std::thread> workers;
  for (std::size_t i = 0; i < threads; ++i) {
    workers.emplace_back([&] {
      for (int round = 1; round <= rounds; ++round) {
        ++entered;
        const auto round_number = barrier.arrive();
        while (!barrier.passed(round_number)) std::this_thread::yield();
        if (entered < round * static_cast<int>(threads)) early = true;
      }
    });
  }
  for (auto& thread : workers) thread.join();
  EXPECT_FALSE(early);
}

TEST(LoadBarrier, AllThreadsSeeAFailureAfterTheSameRound) {
  LoadBarrier barrier(2);
  barrier.fail();
  EXPECT_FALSE(barrier.failed());
  const auto round_number = barrier.arrive();
  EXPECT_FALSE(barrier.passed(round_number));
  barrier.arrive();
  EXPECT_TRUE(barrier.passed(round_number));
  EXPECT_TRUE(barrier.failed());
}

TEST(LoadMerge, ResultsOfAllThreadsAreAddedForEachPhase) {
  PhaseResult a, b;
  a.name = b.name = "steady";
  a.latency.record(1000);
  b.latency.record(3000);
  a.ok = 1;
  b.ok = 2;
  a.errors["X"] = 1;
  b.errors["Y"] = 1;
  a.begin_ns = 10;
  b.begin_ns = 5;
  a.end_ns = 20;
  b.end_ns = 15;
  a.offered_per_s = b.offered_per_s = 50;
  PhaseResult other;
  other.name = "create";
  const auto merged = merge({{a, other}, {b}});
  ASSERT_EQ(merged.size(), 2u);
  EXPECT_EQ(merged[0].ok, 3u);
  EXPECT_EQ(merged[0].latency.count(), 2u);
  EXPECT_EQ(merged[0].latency.max_ns(), 3000);
  EXPECT_EQ(merged[0].error_count(), 2u);
  EXPECT_EQ(merged[0].begin_ns, 5);
  EXPECT_EQ(merged[0].end_ns, 20);
  EXPECT_EQ(merged[0].offered_per_s, 100);
  EXPECT_EQ(merged[0].threads, 2u);
}

TEST(LoadPlacement, ReplicasAreDistinctAndTheGivenShareOfPartitionsHasASurvivingReplica) {
  Placement placement;
  for (std::int32_t id = 0; id < 40; ++id) placement.killed.push_back(NodeId{id});
  for (std::int32_t id = 100; id < 400; ++id) placement.alive.push_back(NodeId{id});
  placement.survivors_percent = 33;
  std::map<std::int32_t, int> led;
  int surviving = 0;
  for (std::uint64_t n = 0; n < 4000; ++n) {
    const auto replicas = placement.replicas(n, 3);
    ASSERT_EQ(replicas.size(), 3u);
    EXPECT_NE(replicas[0], replicas[1]);
    EXPECT_NE(replicas[1], replicas[2]);
    EXPECT_NE(replicas[0], replicas[2]);
    EXPECT_LT(replicas[0].value, 40);
    EXPECT_LT(replicas[1].value, 40);
    ++led[replicas[0].value];
    surviving += replicas[2].value >= 100;
  }
  EXPECT_EQ(surviving, 1320);
  for (const auto& [id, count] : led) EXPECT_EQ(count, 100) << id;
}

TEST(LoadPlacement, WithOneBrokerThereIsOneReplica) {
  const Placement placement{{NodeId{5}}, {}, 0};
  EXPECT_EQ(placement.replicas(3, 3), std::vector<NodeId>{NodeId{5}});
}

}  // namespace
}  // namespace hayward::tools
