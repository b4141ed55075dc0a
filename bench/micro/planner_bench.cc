// The time that `hayward replicas` needs to plan for 500 brokers, with 20,000 and with 200,000 partitions.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <string>

#include "engine/base/prng.h"
#include "tools/commands/replicas/plan/pace.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {
namespace {

constexpr int brokers = 500, empty_brokers = 50;

// The replicas are placed at random, so most partitions use fewer than the three racks. Half of all partitions are in
// one topic, and the other topics have ten each.
Cluster make_cluster(std::int64_t partitions) {
  Prng prng(1);
  Cluster cluster;
  for (int id = 0; id < brokers; ++id) {
    Broker& broker = cluster.brokers.emplace_back(Broker{NodeId{id}, Broker::State::up, std::to_string(id % 3)});
    broker.directories.push_back({"/data", std::int64_t{1} << 43, std::int64_t{1} << 42});
  }
  for (std::int64_t made = 0; made < partitions; ++made) {
    if (made == 0 || (made >= partitions / 2 && made % 10 == 0)) cluster.topics.push_back({std::to_string(made)});
    std::vector<Partition>& of_topic = cluster.topics.back().partitions;
    Partition& partition = of_topic.emplace_back(Partition{PartitionIndex(static_cast<std::int32_t>(of_topic.size()))});
    while (partition.replicas.size() < 3) {
      const NodeId id(static_cast<std::int32_t>(prng.below(brokers - empty_brokers)));
      if (!contains(partition.replicas, id)) partition.replicas.push_back(id);
    }
    partition.isr = partition.replicas;
    partition.leader = partition.replicas.front();
    partition.copies.push_back({partition.leader, 0, static_cast<std::int64_t>(prng.below(1 << 30))});
  }
  std::ranges::sort(cluster.topics, {}, &Topic::name);
  return cluster;
}

Nodes range_of(int first, int count) {
  Nodes ids;
  for (int id = first; id < first + count; ++id) ids.emplace_back(id);
  return ids;
}

void Planning(benchmark::State& state, const Goal& goal) {
  const Cluster cluster = make_cluster(state.range(0));
  for (auto _ : state) {
    const Plan plan = make_plan(cluster, goal);
    if (next_moves(cluster, plan, {25'000'000, 2}).empty() || !plan.obstacles.empty())
      state.SkipWithError("the plan is incomplete");
    state.counters["moves"] = static_cast<double>(plan.moves.size());
  }
}

void sizes(benchmark::internal::Benchmark* bench) { bench->Arg(20'000)->Arg(200'000)->Unit(benchmark::kMillisecond); }

BENCHMARK_CAPTURE(Planning, drain_1, Goal{Goal::Kind::drain, range_of(0, 1)})->Apply(sizes);
BENCHMARK_CAPTURE(Planning, drain_50, Goal{Goal::Kind::drain, range_of(0, 50)})->Apply(sizes);
BENCHMARK_CAPTURE(Planning, fill_50, Goal{Goal::Kind::fill, range_of(brokers - empty_brokers, empty_brokers)})
    ->Apply(sizes);
BENCHMARK_CAPTURE(Planning, racks, Goal{Goal::Kind::racks})->Apply(sizes);
BENCHMARK_CAPTURE(Planning, factor, Goal{Goal::Kind::factor, {}, "0", 4})->Apply(sizes);

}  // namespace
}  // namespace hayward::tools::replicas
