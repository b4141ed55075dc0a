// Runs the commands while brokers fail, ISRs shrink, leaders are elected uncleanly, responses are lost, and the command
// is killed. The rules: no acknowledged record is lost (the model checks that), no copy of the command runs without
// its throttle, and whatever can move does.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/replicas/random_clusters.h"
#include "tools/commands/replicas/cancel.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

struct Ended {};

class FaultyRun {
 public:
  explicit FaultyRun(std::uint64_t seed) : prng_(seed) {
    make_random(model, prng_, false);
    goal_ = random_goal(model, prng_);
    model.reading_s = 0.5;
    const bool has_bad_partitions = prng_.chance(1, 3);
    for (Topic& topic : model.state.topics) {
      topic.configs.min_insync_replicas = prng_.chance(1, 2) ? 1 : 2;
      topic.configs.elects_uncleanly = prng_.chance(1, 3);
      if (prng_.chance(1, 4)) topic.configs.throttled_followers = {"*"};
      for (const Partition& partition : topic.partitions) {
        const std::string name = PartitionRef{&topic, &partition}.name();
        if (has_bad_partitions && prng_.chance(1, 5)) model.uncopyable.insert(name);
        else if (has_bad_partitions && prng_.chance(1, 20)) model.refused.insert(name);
      }
    }
    first_ = model.state;
  }

  // Returns whether the goal was possible.
  bool run() {
    if (!model.run(goal_, {.dry_run = true, .force = true}).empty()) return false;
    suffer_faults();
    heal_and_finish();
    EXPECT_EQ(model.unthrottled_bytes, 0);
    EXPECT_TRUE(model.elections_of_partial_copies == 0 || model.has_said("unclean.leader.election.enable"));
    return true;
  }

  ModelCluster model;

 private:
  std::string run_goal() { return model.run(goal_, {.force = true, .rate = 2 * mb}); }

  void make_trouble() {
    const int id = 1 + static_cast<int>(prng_.below(model.state.brokers.size()));
    const Topic& topic = model.state.topics[prng_.below(model.state.topics.size())];
    const Partition& partition = topic.partitions[prng_.below(topic.partitions.size())];
    model.grow(topic.name, partition.index.value, mb / 10);
    switch (prng_.below(12)) {
      case 0: return model.set_state(id, Broker::State::fenced);
      case 1: return model.set_state(id, Broker::State::silent);
      case 2:
        return model.lag(topic.name, partition.index.value, partition.replicas[prng_.below(partition.replicas.size())],
                         10);
      case 3:
        if (partition.leader != no_node) model.set_state(partition.leader.value, Broker::State::fenced);
        return;
      default: return model.set_state(id, Broker::State::up);
    }
  }

  void suffer_faults() {
    constexpr double end_s = 60;
    model.after_sleep = [this] {
      make_trouble();
      if (model.clock_s > end_s) throw Ended{};
    };
    model.after_request = [this] {
      if (prng_.chance(1, 5)) make_trouble();
      if (prng_.chance(1, 40)) throw Ended{};
      if (prng_.chance(1, 40)) throw Unavailable("the connection is closed");
      model.interrupted |= prng_.chance(1, 100);
    };
    while (model.clock_s < end_s) {
      model.interrupted = false;
      try {
        const bool cancels = prng_.chance(1, 4);
        const std::string error = cancels ? model.run(cancel) : run_goal();
        EXPECT_TRUE(!cancels || !error.empty() || model.own_moves.empty()) << "cancel has left moves";
      } catch (const Ended&) {
        model.advance(1);
      }
      model.advance(1);
      make_trouble();
    }
  }

  // The partitions that a new plan would still have to start.
  std::vector<std::string> waiting() {
    const Cluster cluster = model.read(Reading::full);
    std::vector<std::string> names;
    for (const Move& move : make_plan(cluster, goal_).moves) {
      if (!move.partition->is_moving() && !model.refused.contains(move.name())) names.push_back(move.name());
    }
    return names;
  }

  void heal_and_finish() {
    model.interrupted = false;
    model.after_request = [] {};
    for (const Broker& broker : first_.brokers) model.set_state(broker.id.value, Broker::State::up);
    model.advance(10);
    // A command waits for a move that cannot end, so the test ends it when nothing has started for three minutes.
    model.after_sleep = [this, replicas = model.new_replicas, since_s = model.clock_s]() mutable {
      if (std::exchange(replicas, model.new_replicas) != model.new_replicas) since_s = model.clock_s;
      if (model.clock_s > since_s + 180) throw Ended{};
    };
    try {
      const std::string error = run_goal();
      EXPECT_TRUE(error.empty() || (!model.refused.empty() && error.contains("refuses to move"))) << error;
    } catch (const Ended&) {
      for (const PartitionRef& move : moving_partitions(model.state))
        EXPECT_TRUE(model.uncopyable.contains(move.name())) << move.name();
    }
    EXPECT_EQ(waiting(), std::vector<std::string>{}) << "these partitions could have moved";

    model.after_sleep = [] {};
    EXPECT_EQ(model.run(cancel), "");
    EXPECT_TRUE(moving_partitions(model.state).empty());
    for (const auto& [key, value] : model.state.configs) EXPECT_TRUE(key.starts_with("hayward.drain.")) << key;
    for (const Topic& topic : first_.topics)
      EXPECT_EQ(model.topic(topic.name).configs.throttled_followers, topic.configs.throttled_followers);
  }

  Prng prng_;
  Goal goal_;
  Cluster first_;
};

TEST(RandomFaults, NoRecordIsLostNoCopyLosesItsThrottleAndWhateverCanMoveDoes) {
  const sim::Seeds seeds = sim::Seeds::scaled(120);
  std::uint64_t possible = 0, with_unclean_election = 0;
  for (const std::uint64_t seed : seeds) {
    FaultyRun run(seed);
    possible += run.run();
    with_unclean_election += run.model.unclean_elections > 0;
  }
  if (!seeds.are_enough()) return;
  EXPECT_GT(possible, seeds.size() / 2);
  EXPECT_GT(with_unclean_election, seeds.size() / 20);
}

}  // namespace
}  // namespace hayward::tools::replicas
