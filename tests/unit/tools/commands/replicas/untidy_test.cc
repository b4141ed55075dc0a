// Runs each goal on untidy clusters, and lets the Judge compare the result with all that was possible.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/seeds.h"
#include "tests/unit/tools/commands/replicas/random_clusters.h"
#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {
namespace {

// Judges where `hayward replicas` has put a partition. It shares no code with the planner: it lets every set of racks
// fail and counts the replicas that are left, and it finds out what was possible by trying every placement.
class Judge {
 public:
  // `seen` is the cluster as a command reads it, with at most a few racks.
  Judge(const Cluster& seen, const Goal& goal);

  // The broker is unregistered, cordoned or being drained.
  bool must_leave(NodeId id) const;
  bool is_demoted(NodeId id) const;
  // Whether there is a failure that the partition has survived before, but does not survive on these brokers.
  bool is_weaker(const Topic& topic, const Partition& old, const Nodes& now) const;
  // The fewest replicas that are left after the loss of one rack, of two racks, and so on. Greater is better.
  std::vector<int> strength(const Nodes& replicas) const;

  enum class Brokers : std::uint8_t { usable, also_down_or_full };
  // Every way to bring `kept` to `factor` replicas with further brokers.
  std::vector<Nodes> placements(const Nodes& kept, std::size_t factor, Brokers brokers) const;

 private:
  bool is_usable(const Broker& broker) const;
  // The brokers without a rack count as part of the rack `guess`. `failed` has one bit for each rack.
  int survivors(const Nodes& replicas, unsigned failed, unsigned guess) const;
  std::vector<int> strength(const Nodes& replicas, unsigned guess) const;
  bool loses_a_failure(const Nodes& before, const Nodes& after, int needed) const;
  Nodes protecting(const Partition& old) const;

  const Cluster& seen_;
  const Goal& goal_;
  std::map<std::string, unsigned> racks_{{"", 0}};
};

bool has(const Nodes& nodes, NodeId id) { return std::ranges::count(nodes, id) > 0; }

Judge::Judge(const Cluster& seen, const Goal& goal) : seen_(seen), goal_(goal) {
  for (const Broker& broker : seen.brokers) racks_.emplace(broker.rack, static_cast<unsigned>(racks_.size()));
}

bool Judge::must_leave(NodeId id) const {
  const Broker& broker = *seen_.find(id);
  int cordoned = 0, open = 0;
  for (const Directory& directory : broker.directories) {
    cordoned += directory.cordoned;
    open += directory.online && !directory.cordoned;
  }
  return broker.state == Broker::State::unregistered || broker.draining || (cordoned > 0 && open == 0) ||
         (goal_.kind == Goal::Kind::drain && has(goal_.brokers, id));
}

bool Judge::is_demoted(NodeId id) const { return id != no_node && seen_.find(id)->demoted; }

bool Judge::is_usable(const Broker& broker) const {
  return std::ranges::any_of(broker.directories, [](const Directory& each) {
    return each.online && !each.cordoned && each.free_bytes > each.total_bytes / 2;
  });
}

int Judge::survivors(const Nodes& replicas, unsigned failed, unsigned guess) const {
  int left = 0;
  for (const NodeId id : replicas) {
    const unsigned rack = racks_.at(seen_.find(id)->rack);
    left += (failed & (1U << (rack == 0 ? guess : rack))) == 0;
  }
  return left;
}

std::vector<int> Judge::strength(const Nodes& replicas, unsigned guess) const {
  std::vector<int> fewest(racks_.size() + 1, static_cast<int>(replicas.size()));
  for (unsigned failed = 0; failed < 1U << racks_.size(); ++failed) {
    int& of_size = fewest[static_cast<std::size_t>(std::popcount(failed))];
    of_size = std::min(of_size, survivors(replicas, failed, guess));
  }
  return fewest;
}

std::vector<int> Judge::strength(const Nodes& replicas) const { return strength(replicas, 0); }

// A move to another rack always makes a partition depend on that rack. So the loss of a certain rack counts only if the
// partition was there before.
bool Judge::loses_a_failure(const Nodes& before, const Nodes& after, int needed) const {
  for (unsigned guess = 0; guess < racks_.size(); ++guess) {
    if (!std::ranges::equal(strength(before, guess), strength(after, guess), std::less_equal{})) return true;
    for (unsigned rack = 0; rack < racks_.size(); ++rack) {
      const int had = survivors(before, 1U << rack, guess);
      if (had < std::ssize(before) && had >= needed && survivors(after, 1U << rack, guess) < needed) return true;
    }
  }
  return false;
}

// A dead replica that is replaced protects nothing now. It counts only as far as its rack could take its place.
Nodes Judge::protecting(const Partition& old) const {
  Nodes counted, dead;
  for (const NodeId id : old.replicas) {
    if (seen_.find(id)->state == Broker::State::unregistered) continue;
    (must_leave(id) && seen_.find(id)->state == Broker::State::fenced ? dead : counted).push_back(id);
  }
  for (const NodeId id : dead) {
    const auto is_there = [&](NodeId other) { return seen_.find(other)->rack == seen_.find(id)->rack; };
    const auto can_hold = [&](const Broker& broker) {
      return is_there(broker.id) && !must_leave(broker.id) && broker.state != Broker::State::no_listener;
    };
    if (std::ranges::count_if(counted, is_there) < std::ranges::count_if(seen_.brokers, can_hold))
      counted.push_back(id);
  }
  return counted;
}

bool Judge::is_weaker(const Topic& topic, const Partition& old, const Nodes& now) const {
  const int needed = std::min(topic.configs.min_insync_replicas, static_cast<int>(old.replicas.size()));
  Nodes in_sync = now;
  std::erase_if(in_sync, [&](NodeId id) { return has(old.replicas, id) && !has(old.isr, id); });
  return loses_a_failure(protecting(old), now, needed) || loses_a_failure(old.isr, in_sync, needed);
}

std::vector<Nodes> Judge::placements(const Nodes& kept, std::size_t factor, Brokers brokers) const {
  Nodes others;
  for (const Broker& broker : seen_.brokers) {
    if (!has(kept, broker.id) && !must_leave(broker.id) && (brokers != Brokers::usable || is_usable(broker)))
      others.push_back(broker.id);
  }
  std::vector<Nodes> found;
  for (unsigned chosen = 0; chosen < 1U << others.size(); ++chosen) {
    if (kept.size() + static_cast<std::size_t>(std::popcount(chosen)) != factor) continue;
    Nodes& replicas = found.emplace_back(kept);
    for (std::size_t i = 0; i < others.size(); ++i) {
      if ((chosen & (1U << i)) != 0) replicas.push_back(others[i]);
    }
  }
  return found;
}

struct Outcomes {
  std::uint64_t reached = 0, refused = 0, weakened = 0;
};

class UntidyCase {
 public:
  UntidyCase(std::uint64_t seed, Outcomes& outcomes) : prng_(seed), outcomes_(outcomes) {
    make_untidy(model_, prng_);
    goal_ = random_goal(model_, prng_);
    before_ = model_.read(Reading::full);
    judge_.emplace(before_, goal_);
  }

  void run() {
    if (!check_goal(before_, goal_).empty()) return;
    SCOPED_TRACE(text_of_case());
    std::string error = model_.run(goal_);
    if (error.ends_with("Nothing was changed")) {
      ++outcomes_.refused;
      EXPECT_EQ(model_.changes, 0);
      EXPECT_TRUE(!only_adds_replicas() || any_partition([this](auto&&... each) {
        return has_reason_to_refuse(each...);
      })) << "there is a safe plan, but: "
          << error;
      is_forced_ = goal_.allow_fewer_racks = true;
      model_.run(goal_, {.dry_run = true, .force = true});
      error = model_.run(goal_, {.force = true});
    }
    any_partition([this](auto&&... each) { return check_partition(each...), false; });
    if (!error.empty()) return;
    ++outcomes_.reached;
    if (goal_.kind == Goal::Kind::racks) check_that_no_placement_is_better();
    const int changes = model_.changes;
    model_.run(goal_, {.force = is_forced_});
    EXPECT_EQ(model_.changes, changes) << "a second run must change nothing";
  }

 private:
  template <class Test>
  bool any_partition(const Test& test) const {
    return std::ranges::any_of(before_.topics, [&](const Topic& topic) {
      return std::ranges::any_of(topic.partitions, [&](const Partition& old) { return test(topic, old); });
    });
  }

  std::size_t factor_of(const Topic& topic, const Partition& old) const {
    return goal_.kind == Goal::Kind::factor && topic.name == goal_.topic ? goal_.factor : old.replicas.size();
  }

  // Apart from those that must leave.
  bool only_adds_replicas() const {
    return goal_.kind == Goal::Kind::drain ||
           (goal_.kind == Goal::Kind::factor && goal_.factor > before_.topics[0].partitions[0].replicas.size());
  }

  std::vector<Nodes> placements(const Topic& topic, const Partition& old, Judge::Brokers brokers) const {
    Nodes kept = old.replicas;
    std::erase_if(kept, [this](NodeId id) { return judge_->must_leave(id); });
    return judge_->placements(kept, factor_of(topic, old), brokers);
  }

  std::vector<Nodes> safe_placements(const Topic& topic, const Partition& old) const {
    std::vector<Nodes> safe = placements(topic, old, Judge::Brokers::usable);
    std::erase_if(safe, [&](const Nodes& each) { return judge_->is_weaker(topic, old, each); });
    return safe;
  }

  std::vector<int> greatest_strength(const std::vector<Nodes>& placements) const {
    std::vector<int> best;
    for (const Nodes& each : placements) best = std::max(best, judge_->strength(each));
    return best;
  }

  static bool pauses(const Topic& topic, const Partition& old) {
    return std::ssize(old.replicas) < topic.configs.min_insync_replicas && old.bytes() > 0;
  }

  bool has_reason_to_refuse(const Topic& topic, const Partition& old) const {
    const bool must_move = factor_of(topic, old) != old.replicas.size() ||
                           std::ranges::any_of(old.replicas, [this](NodeId id) { return contains(goal_.brokers, id); });
    return must_move && (pauses(topic, old) || safe_placements(topic, old).empty() ||
                         greatest_strength(placements(topic, old, Judge::Brokers::usable)) <
                             greatest_strength(placements(topic, old, Judge::Brokers::also_down_or_full)));
  }

  void check_partition(const Topic& topic, const Partition& old) const {
    const Partition& now = *model_.state.find(topic.name)->find(old.index);
    if (now.replicas == old.replicas) return;
    const std::string name = PartitionRef{&topic, &old}.name();
    SCOPED_TRACE(name + " went from " + ids_text(old.replicas) + " to " + ids_text(now.replicas));
    ASSERT_EQ(now.replicas.size(), factor_of(topic, old));
    EXPECT_EQ(std::set(now.replicas.begin(), now.replicas.end()).size(), now.replicas.size());
    for (const NodeId id : old.replicas)
      EXPECT_TRUE(contains(now.replicas, id) || judge_->must_leave(id) || !only_adds_replicas())
          << id.value << " has lost its replica";
    for (const Copy& copy : now.copies) {
      if (contains(old.replicas, copy.broker)) continue;
      const Directory& used = before_.find(copy.broker)->directories.at(copy.directory);
      EXPECT_TRUE(used.online && !used.cordoned && used.free_bytes > used.total_bytes / 2 &&
                  !judge_->must_leave(copy.broker));
      EXPECT_TRUE(is_forced_ || !pauses(topic, old)) << "the move has stopped the writes";
    }
    check_demotion(topic, old, now);
    if (now.replicas.size() < old.replicas.size()) return check_lower_factor(old, now);
    if (judge_->is_weaker(topic, old, now.replicas)) {
      ++outcomes_.weakened;
      EXPECT_TRUE(is_forced_) << "the partition is weaker";
      EXPECT_TRUE(!only_adds_replicas() || safe_placements(topic, old).empty())
          << "the partition is weaker without need";
      EXPECT_TRUE(std::ranges::any_of(model_.lines, [&](const std::string& line) {
        return line.starts_with("  " + name + " ") && line.contains("weaker");
      }));
    } else if (now.replicas.size() > old.replicas.size()) {
      EXPECT_EQ(judge_->strength(now.replicas), greatest_strength(safe_placements(topic, old)));
    }
  }

  void check_lower_factor(const Partition& old, const Partition& now) const {
    if (is_forced_) return;
    std::vector<Nodes> subsets = judge_->placements({}, now.replicas.size(), Judge::Brokers::also_down_or_full);
    std::erase_if(subsets, [&](const Nodes& each) {
      return !std::ranges::all_of(each, [&](NodeId id) { return contains(old.replicas, id); });
    });
    EXPECT_GE(judge_->strength(now.replicas), greatest_strength(subsets));
  }

  void check_demotion(const Topic& topic, const Partition& old, const Partition& now) const {
    const auto is_demoted = [this](NodeId id) { return judge_->is_demoted(id); };
    const auto can_lead = [&](NodeId id) {
      return !is_demoted(id) && (contains(old.isr, id) || !contains(old.replicas, id));
    };
    if (is_demoted(now.replicas.front()) && now.replicas.front() != old.replicas.front()) {
      EXPECT_TRUE(std::ranges::all_of(now.replicas, is_demoted)) << "a demoted broker has become the preferred leader";
    }
    if (!is_demoted(now.leader) || is_demoted(old.leader) || goal_.kind != Goal::Kind::drain) return;
    for (const Nodes& other : is_forced_ ? std::vector<Nodes>{} : safe_placements(topic, old))
      EXPECT_TRUE(std::ranges::none_of(other, can_lead)) << "a demoted broker has become the leader without need";
  }

  void check_that_no_placement_is_better() {
    before_ = model_.read(Reading::full);
    any_partition([this](const Topic& topic, const Partition& now) {
      if (std::ranges::any_of(now.replicas, [this](NodeId id) { return judge_->must_leave(id); })) return false;
      for (const Nodes& other : judge_->placements({}, now.replicas.size(), Judge::Brokers::usable)) {
        EXPECT_TRUE(judge_->is_weaker(topic, now, other) || judge_->strength(other) <= judge_->strength(now.replicas))
            << PartitionRef{&topic, &now}.name() << " would be safer on " << ids_text(other);
      }
      return false;
    });
  }

  std::string text_of_case() const {
    std::string text = fmt::format("goal {} for brokers {} or factor {}", static_cast<int>(goal_.kind),
                                   ids_text(goal_.brokers), goal_.factor);
    for (const Broker& each : before_.brokers) {
      text += fmt::format("\nbroker {} in '{}': state {}{}{}", each.id.value, each.rack, static_cast<int>(each.state),
                          judge_->must_leave(each.id) ? ", must leave" : "", each.demoted ? ", demoted" : "");
    }
    for (const Topic& topic : before_.topics) {
      text += fmt::format("\n{} needs {}:", topic.name, topic.configs.min_insync_replicas);
      for (const Partition& each : topic.partitions)
        text += fmt::format(" {} ({})", ids_text(each.replicas), ids_text(each.isr));
    }
    return text;
  }

  Prng prng_;
  Outcomes& outcomes_;
  ModelCluster model_;
  Goal goal_;
  Cluster before_;
  std::optional<Judge> judge_;
  bool is_forced_ = false;
};

TEST(UntidyClusters, NoPartitionGetsWeakerUnlessItMustAndTheUserHasAgreed) {
  const sim::Seeds seeds = sim::Seeds::scaled(1500);
  Outcomes outcomes;
  for (const std::uint64_t seed : seeds) UntidyCase(seed, outcomes).run();
  if (!seeds.are_enough()) return;
  EXPECT_GT(outcomes.reached, seeds.size() / 2);
  EXPECT_GT(outcomes.refused, seeds.size() / 10);
  EXPECT_GT(outcomes.weakened, seeds.size() / 50);
}

}  // namespace
}  // namespace hayward::tools::replicas
