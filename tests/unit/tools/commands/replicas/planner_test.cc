// The planner and the pace: examples, and random clusters that are judged by counting.
#include "tools/commands/replicas/plan/planner.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/replicas/random_clusters.h"
#include "tools/commands/replicas/plan/pace.h"

namespace hayward::tools::replicas {
namespace {

class Planner : public testing::Test {
 protected:
  void add_brokers(const std::vector<std::string>& racks) {
    for (const std::string& rack : racks) model.add_broker(static_cast<int>(model.state.brokers.size()) + 1, rack);
  }
  Plan plan(const Goal& goal) {
    cluster = model.read(Reading::full);
    return make_plan(cluster, goal);
  }
  std::vector<Nodes> targets(const Goal& goal) {
    std::vector<Nodes> found;
    for (const Move& move : plan(goal).moves) found.push_back(move.target);
    return found;
  }
  std::optional<Obstacle::Kind> obstacle(const Goal& goal) {
    const Plan made = plan(goal);
    return made.obstacles.empty() ? std::nullopt : std::optional(made.obstacles[0].kind);
  }
  static Goal drain(const std::vector<int>& ids) { return {Goal::Kind::drain, nodes(ids)}; }
  static Goal factor(std::size_t replicas) { return {Goal::Kind::factor, {}, "t", replicas}; }

  ModelCluster model;
  Cluster cluster;
};

TEST_F(Planner, ANewReplicaTakesThePositionAndTheRackOfTheOldOne) {
  add_brokers({"a", "b", "c", "a", "b"});
  model.add_topic("t", {{1, 2, 3}}, mb);
  EXPECT_EQ(targets(drain({2})), std::vector<Nodes>{nodes({1, 5, 3})});
}

TEST_F(Planner, ATargetHasTheFewestReplicasOfTheTopicAndThenTheFewestBytes) {
  add_brokers({"", "", "", ""});
  model.add_topic("t", {{1}, {2}}, mb);
  model.add_topic("large", {{3}, {3}, {4}}, 100 * mb);
  EXPECT_EQ(targets(drain({1})), std::vector<Nodes>{nodes({4})});
}

TEST_F(Planner, OfEqualTargetsInDifferentRacksTheLowestIdWins) {
  add_brokers({"a", "b", "a"});
  model.add_topic("t", {{1}}, mb);
  EXPECT_EQ(targets(drain({1})), std::vector<Nodes>{nodes({2})});
}

// A planner that looks at every broker for each partition needs minutes for this cluster.
TEST_F(Planner, RacksThatCannotHelpAreNotSearched) {
  constexpr int size = 30'000;
  for (int id = 0; id < size; ++id)
    cluster.brokers.push_back({NodeId{id}, Broker::State::up, id % 2 == 0 ? "a" : "b", false, false, false, {{"/d"}}});
  cluster.brokers.push_back({NodeId{size}, Broker::State::silent, "c"});
  Topic& topic = cluster.topics.emplace_back(Topic{"t"});
  const Nodes replicas = nodes({0, 1, 2, 3, 4});
  for (int i = 0; i < size; ++i) topic.partitions.push_back({PartitionIndex{i}, replicas[0], replicas, replicas});
  const Plan made = make_plan(cluster, {Goal::Kind::racks});
  EXPECT_TRUE(made.moves.empty());
  EXPECT_EQ(std::ranges::count(made.obstacles, Obstacle::Kind::fewer_racks, &Obstacle::kind), size);
}

TEST_F(Planner, AMoveLeavesEveryBrokerThatAControllerWouldRefuseButKeepsOneThatRestarts) {
  add_brokers({"", "", "", "", "", "", "", "", ""});
  model.add_topic("t", {{1, 2, 3, 4, 5}, {2, 3, 4, 5}}, mb);
  model.broker(2).directories[0].cordoned = true;
  model.set_state(3, Broker::State::unregistered);
  model.set_state(4, Broker::State::fenced);
  model.set_state(6, Broker::State::fenced);
  EXPECT_EQ(targets(drain({1})), std::vector<Nodes>{nodes({7, 8, 9, 4, 5})});
}

TEST_F(Planner, ARackIsGivenUpOnlyIfItIsDeadOrTheUserAgrees) {
  add_brokers({"a", "b", "a", "b"});
  model.add_topic("t", {{1, 2}}, mb);
  model.set_state(4, Broker::State::fenced);
  Goal goal = drain({2});
  EXPECT_EQ(obstacle(goal), Obstacle::Kind::fewer_racks);
  goal.allow_fewer_racks = true;
  EXPECT_EQ(targets(goal), std::vector<Nodes>{nodes({1, 3})});
  EXPECT_EQ(obstacle(drain({2, 4})), Obstacle::Kind::weaker);
  model.set_state(2, Broker::State::fenced);
  EXPECT_EQ(targets(drain({2, 4})), std::vector<Nodes>{nodes({1, 3})});
}

TEST_F(Planner, FourReplicasOnTwoSitesEndAsTwoAndTwoWithEveryGoal) {
  add_brokers({"a", "a", "b", "b", "a", "b"});
  const auto check = [this](const std::vector<int>& replicas, const Goal& goal) {
    model.state.topics.clear();
    model.add_topic("t", std::vector(12, replicas), mb);
    model.topic("t").configs.min_insync_replicas = 2;
    const std::vector<Nodes> planned = targets(goal);
    EXPECT_FALSE(planned.empty());
    for (const Nodes& target : planned)
      EXPECT_EQ(std::ranges::count(target, "a", [this](NodeId id) { return cluster.find(id)->rack; }), 2);
  };
  check({1, 3, 2, 4}, drain({3}));
  check({1, 3, 2, 4}, {Goal::Kind::fill, nodes({5})});
  check({1, 3}, factor(4));
  check({1, 3, 4, 6, 2, 5}, factor(4));
  check({1, 2, 5, 3}, {Goal::Kind::racks});
}

TEST_F(Planner, ABrokerThatLagsIsNotDeadAndANewOneThatRestartsStillHoldsItsPlace) {
  add_brokers({"a", "a", "b", "b", "a", "b"});
  model.add_topic("t", {{1, 3, 2, 4}}, mb);
  for (const int id : {3, 6}) model.set_state(id, Broker::State::fenced);
  EXPECT_EQ(obstacle(drain({3})), Obstacle::Kind::weaker);
  EXPECT_EQ(model.run(drain({3, 6}), {.dry_run = true}), "");
  EXPECT_TRUE(model.has_said("more harm than it did while that broker ran to t-0"));
  model.set_state(3, Broker::State::up);
  model.lag("t", 0, NodeId{3}, 1000);
  EXPECT_EQ(obstacle(drain({3, 6})), Obstacle::Kind::weaker);
}

TEST_F(Planner, ALowerFactorThatLetsTheLossOfASiteStopTheWritesNeedsConsent) {
  add_brokers({"a", "a", "b", "b"});
  model.add_topic("t", {{1, 3, 2, 4}}, mb);
  EXPECT_EQ(obstacle(factor(3)), std::nullopt);
  model.topic("t").configs.min_insync_replicas = 2;
  EXPECT_EQ(obstacle(factor(3)), Obstacle::Kind::no_spare_replica);
}

TEST_F(Planner, AFillIsNotCalledCompleteWhileItPassesOverReplicasThatAreBehind) {
  add_brokers({"a", "a", "b", "b"});
  model.add_topic("t", std::vector<std::vector<int>>(12, {3, 2, 1}), mb);
  model.broker(1).directories[0].online = false;
  model.advance(0);
  EXPECT_EQ(obstacle({Goal::Kind::fill, nodes({4})}), Obstacle::Kind::not_in_sync);
}

TEST_F(Planner, WritesThatSurviveTheLossOfOneSiteStillSurviveThatOfTheSameSite) {
  add_brokers({"a", "a", "b", "b", "a"});
  model.add_topic("t", {{1, 2, 3}}, mb);
  model.add_topic("large", {{5}}, 100 * mb);
  EXPECT_EQ(targets(drain({1})), std::vector<Nodes>{nodes({4, 2, 3})});
  model.topic("t").configs.min_insync_replicas = 2;
  EXPECT_EQ(targets(drain({1})), std::vector<Nodes>{nodes({5, 2, 3})});
}

TEST_F(Planner, ABrokerWithoutARackIsNotTakenForARackOfItsOwn) {
  add_brokers({"a", "b", "", "b"});
  model.add_topic("t", {{1, 2}}, mb);
  model.add_topic("large", {{4}}, 100 * mb);
  EXPECT_EQ(targets(drain({2})), std::vector<Nodes>{nodes({1, 4})});
  EXPECT_EQ(obstacle(drain({1})), Obstacle::Kind::weaker);
}

TEST_F(Planner, ABrokerWithoutTheListenerKeepsItsReplicas) {
  add_brokers({"", "", "", "", ""});
  model.add_topic("t", {{1, 2, 3}}, mb);
  model.set_state(3, Broker::State::no_listener);
  EXPECT_EQ(targets(drain({2})), std::vector<Nodes>{nodes({1, 4, 3})});
}

TEST_F(Planner, ADemotedBrokerGetsAReplicaOnlyForItsRackAndNeverTheFirstPosition) {
  add_brokers({"a", "b", "b", "a"});
  model.add_topic("t", {{2}, {2, 1}}, mb);
  model.add_topic("large", {{1}, {4}}, 100 * mb);
  model.state.configs["hayward.demote.3"] = "true";
  EXPECT_EQ(targets(drain({2})), (std::vector{nodes({4}), nodes({1, 3})}));
}

TEST_F(Planner, ALeftoverRegistrationNeitherBlocksRacksNorLowersAShare) {
  add_brokers({"a", "a", "b", "b", "c", ""});
  model.add_topic("t", std::vector<std::vector<int>>(8, {1, 2, 3}), mb);
  for (const int id : {5, 6}) model.set_state(id, Broker::State::fenced);
  EXPECT_EQ(model.run({Goal::Kind::racks}), "");
  EXPECT_TRUE(model.has_said("broker 5 is fenced and has no replica"));
  EXPECT_EQ(model.run({Goal::Kind::fill, nodes({4})}), "");
  EXPECT_EQ(model.replicas_on(4), 6);
}

TEST_F(Planner, AFillThatCannotChangeTheSiteOfAReplicaLevelsItsOwnSite) {
  add_brokers({"a", "a", "b", "b", "b"});
  for (const char* name : {"first", "second"}) {
    model.add_topic(name, {{1, 2, 3}, {1, 2, 4}, {3, 4, 1}, {3, 4, 2}}, mb);
    model.topic(name).configs.min_insync_replicas = 2;
  }
  EXPECT_EQ(model.run({Goal::Kind::fill, nodes({5})}), "");
  for (const int id : {3, 4, 5}) EXPECT_EQ(model.replicas_on(id), 4);
}

TEST_F(Planner, ALowerFactorKeepsTheLeaderTheRacksAndTheReplicasInSync) {
  add_brokers({"a", "a", "b", "b"});
  model.add_topic("t", {{1, 2, 3, 4}}, mb);
  model.set_state(3, Broker::State::fenced);
  EXPECT_EQ(targets(factor(2)), std::vector<Nodes>{nodes({1, 4})});
  model.topic("t").configs.min_insync_replicas = 2;
  EXPECT_NE(check_goal(model.state, factor(1)).find("min.insync.replicas=2"), std::string::npos);
  EXPECT_EQ(obstacle(factor(2)), Obstacle::Kind::no_spare_replica);
  EXPECT_EQ(obstacle(factor(5)), Obstacle::Kind::too_few_brokers);
  model.set_state(2, Broker::State::fenced);
  EXPECT_EQ(obstacle(factor(3)), Obstacle::Kind::not_in_sync);
}

TEST_F(Planner, MovesUnderWayCountAgainstTheFreeSpace) {
  model.add_broker(1);
  model.add_broker(2, "", {100 * mb});
  model.add_topic("t", {{1}, {1}}, 41 * mb);
  model.move("t", 0, {2});
  EXPECT_EQ(obstacle(drain({1})), Obstacle::Kind::no_space);
  EXPECT_TRUE(plan(drain({1})).moves.empty());
}

TEST_F(Planner, DirectoriesOnOneVolumeShareItsSpaceButBlankDisksDoNot) {
  model.add_broker(1);
  model.add_broker(2, "", {100 * mb, 100 * mb});
  model.add_topic("t", {{1}, {1}}, 35 * mb);
  model.grow("t", 0, 20 * mb);
  const Plan blank = plan(drain({1}));
  ASSERT_EQ(blank.moves.size(), 2U);
  EXPECT_NE(blank.moves[0].added[0].directory, blank.moves[1].added[0].directory);
  for (Directory& directory : model.broker(2).directories) directory.free_bytes = 85 * mb;
  EXPECT_EQ(obstacle(drain({1})), Obstacle::Kind::no_space);
}

TEST_F(Planner, AFilledBrokerGetsItsPartOfEachTopicFromItsOwnRack) {
  add_brokers({"a", "b", "b", "b", "a"});
  for (const char* name : {"first", "second"})
    model.add_topic(name, {{1, 2}, {3, 1}, {1, 4}, {2, 1}, {1, 3}, {4, 1}}, mb);
  std::map<std::string, int> taken;
  for (const Move& move : plan({Goal::Kind::fill, nodes({5})}).moves) {
    taken[move.topic->name] += static_cast<int>(move.added.size());
    EXPECT_FALSE(contains(move.target, NodeId{1}));
  }
  EXPECT_EQ(taken, (std::map<std::string, int>{{"first", 3}, {"second", 3}}));
}

TEST_F(Planner, TwoLargeMovesOrManySmallOnesStartAndThoseThatLackReplicasComeFirst) {
  add_brokers({"", "", ""});
  model.add_topic("large", std::vector<std::vector<int>>(5, {1, 2}), 10 * mb);
  model.topic("large").partitions[3].isr = nodes({1});
  const Plan large = plan(drain({2}));
  const std::vector<Move> next = next_moves(cluster, large, {5 * mb, 2});
  ASSERT_EQ(next.size(), 2U);
  EXPECT_EQ(next[0].name(), "large-3");
  EXPECT_DOUBLE_EQ(remainder_of(large, {5 * mb, 2}).seconds, 10.5);

  model.state.topics.clear();
  model.add_topic("small", std::vector<std::vector<int>>(300, {1, 2}), 1000);
  const Plan small = plan(drain({2}));
  EXPECT_EQ(next_moves(cluster, small, {5 * mb, 2}).size(), 100U);

  model.state.topics.clear();
  model.add_topic("medium", std::vector<std::vector<int>>(40, {1, 2}), 1'100'000);
  const Plan medium = plan(drain({2}));
  EXPECT_EQ(next_moves(cluster, medium, {25 * mb, 2}).size(), 22U) << "what the rate allows in a second";
}

// Judges a whole run by counting, without the planner's own bookkeeping.
class RandomCase {
 public:
  explicit RandomCase(std::uint64_t seed) : prng_(seed), has_small_disks_(prng_.chance(1, 3)) {
    make_random(model_, prng_, has_small_disks_);
    const auto brokers = model_.state.brokers.size();
    goal_.kind = static_cast<Goal::Kind>(prng_.below(4));
    goal_.topic = "topic-1";
    goal_.factor = 1 + prng_.below(4);
    const NodeId last(static_cast<int>(brokers)), other(static_cast<int>(1 + prng_.below(brokers - 1)));
    if (goal_.kind == Goal::Kind::fill) goal_.brokers = prng_.chance(1, 2) ? Nodes{last} : Nodes{last, other};
    if (goal_.kind != Goal::Kind::drain) return;
    goal_.brokers = prng_.chance(1, 2) ? Nodes{other} : Nodes{last, other};
    if (prng_.chance(1, 3)) model_.set_state(other.value, Broker::State::fenced);
  }

  // Returns whether the goal was reached.
  bool run() {
    const Cluster before = model_.state;
    const std::string error = model_.run(goal_, {.force = true, .rate = 100 * mb});
    if (!error.empty() && model_.changes == 0) {
      EXPECT_TRUE(has_small_disks_ || error.contains("too few other") || error.contains("has no rack")) << error;
      return false;
    }
    EXPECT_TRUE(error.empty() || error.contains("no leader") || (has_small_disks_ && error.contains("full"))) << error;
    check_disks_and_throttles();
    if (!error.empty()) return false;
    check_partitions(before);
    const int changes = model_.changes;
    EXPECT_EQ(model_.run(goal_), "");
    EXPECT_EQ(model_.changes, changes) << "a second run must change nothing";
    return true;
  }

 private:
  std::int64_t racks_of(const Nodes& ids) const {
    std::set<std::string> racks;
    for (const NodeId id : ids) racks.insert(model_.state.find(id)->rack);
    return std::ssize(racks);
  }

  std::int64_t changes_of_rack(const Nodes& from, const Nodes& to) const {
    std::multiset<std::string> left;
    for (const NodeId id : from) left.insert(model_.state.find(id)->rack);
    for (const NodeId id : to) left.extract(model_.state.find(id)->rack);
    return std::ssize(left);
  }

  void check_disks_and_throttles() const {
    for (const Broker& broker : model_.state.brokers) {
      for (const Directory& directory : broker.directories) EXPECT_GE(directory.free_bytes, directory.total_bytes / 5);
    }
    for (const Topic& topic : model_.state.topics) EXPECT_TRUE(topic.configs.throttled_followers.empty());
    for (const auto& [key, value] : model_.state.configs) EXPECT_TRUE(key.starts_with("hayward.drain.")) << key;
    EXPECT_EQ(model_.unthrottled_bytes, 0);
    EXPECT_LE(model_.most_bytes_into_one, 100 * mb);
  }

  void check_partitions(const Cluster& before) {
    Nodes staying;
    for (const Broker& broker : before.brokers) {
      if (goal_.kind != Goal::Kind::drain || !contains(goal_.brokers, broker.id)) staying.push_back(broker.id);
    }
    std::int64_t fewest_copies = 0, replicas = 0;
    for (const Topic& topic : before.topics) {
      for (const Partition& old : topic.partitions) {
        const Nodes& now = model_.state.find(topic.name)->find(old.index)->replicas;
        const bool changes_factor = goal_.kind == Goal::Kind::factor && topic.name == goal_.topic;
        ASSERT_EQ(now.size(), changes_factor ? goal_.factor : old.replicas.size());
        EXPECT_EQ(std::set(now.begin(), now.end()).size(), now.size());
        const std::int64_t possible = std::min(std::ssize(now), racks_of(staying));
        EXPECT_GE(racks_of(now),
                  goal_.kind == Goal::Kind::racks ? possible : std::min(possible, racks_of(old.replicas)));
        for (const NodeId id : now) EXPECT_TRUE(contains(staying, id));
        replicas += std::ssize(now);
        fewest_copies += std::max<std::int64_t>(0, std::ssize(now) - std::ssize(old.replicas));
        fewest_copies += std::ranges::count_if(old.replicas, [&](NodeId id) { return !contains(staying, id); });
        if (goal_.kind == Goal::Kind::racks) fewest_copies += changes_of_rack(old.replicas, now);
        if (goal_.kind != Goal::Kind::fill) continue;
        for (const NodeId id : now) fewest_copies += contains(goal_.brokers, id) && !contains(old.replicas, id);
      }
    }
    EXPECT_EQ(model_.new_replicas, fewest_copies);
    if (goal_.kind != Goal::Kind::fill || racks_of(staying) > 1) return;
    for (const NodeId id : goal_.brokers) EXPECT_GE(model_.replicas_on(id.value), replicas / std::ssize(staying));
  }

  Prng prng_;
  bool has_small_disks_;
  ModelCluster model_;
  Goal goal_;
};

TEST(RandomClusters, ARunEndsWithTheFewestCopiesAndKeepsFactorsRacksAndDiskLimits) {
  const sim::Seeds seeds = sim::Seeds::scaled(600);
  std::uint64_t reached = 0;
  for (const std::uint64_t seed : seeds) reached += RandomCase(seed).run();
  EXPECT_TRUE(!seeds.are_enough() || reached > seeds.size() / 2) << reached;
}

}  // namespace
}  // namespace hayward::tools::replicas
