// See reach.h.
#include "tools/commands/replicas/reach.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "engine/base/counted.h"
#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/mover.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

std::int64_t expected_rate(const Cluster& cluster, const Options& options) {
  if (options.rate && !has_foreign_rate(cluster)) return *options.rate;
  return rate_of(cluster).value_or(default_rate);
}

// With the mark hayward.moving, an earlier run has passed this check.
void check_that_nothing_else_moves(const Session& session, const Cluster& cluster) {
  if (session.options.force || has_moving_mark(cluster)) return;
  std::vector<std::string> found;
  for (const PartitionRef& move : moving_partitions(cluster)) {
    if (!is_own_move(cluster, move)) found.push_back(move.name() + " is being moved");
  }
  for (std::string& line : foreign_throttles(cluster)) found.push_back(std::move(line));
  if (found.empty()) return;
  throw Stop(exit_failed,
             "another tool has left moves or throttles: {}. {} shows them, and --force starts "
             "beside them. Nothing was changed",
             some_of(found), session.advise("status"));
}

std::vector<std::string> topics_of(const Plan& plan) {
  std::set<std::string> topics;
  for (const Move& move : plan.moves) topics.insert(move.topic->name);
  for (const auto* partitions : {&plan.under_way, &plan.elections}) {
    for (const PartitionRef& each : *partitions) topics.insert(each.topic->name);
  }
  return {topics.begin(), topics.end()};
}

bool changes_marks(const Cluster& cluster, const Goal& goal) {
  return goal.kind == Goal::Kind::drain && std::ranges::any_of(goal.brokers, [&](NodeId id) {
           const Broker* broker = cluster.find(id);
           if (broker == nullptr) return false;
           if (broker->state == Broker::State::unregistered) return is_mark_outdated(cluster, *broker);
           return !broker->draining || needs_cordon(*broker);
         });
}

// An offline partition must not keep the others of a dead broker from getting their replicas back. And `fill` has a
// choice, so it takes the replicas that are no risk.
bool allows_the_rest(const Obstacle& obstacle) {
  using enum Obstacle::Kind;
  return obstacle.kind == no_leader || obstacle.kind == not_in_sync ||
         (obstacle.topic == nullptr && (obstacle.kind == weaker || obstacle.kind == pauses_clients));
}

void warn_about_leftovers(Session& session, const Cluster& cluster, const Goal& goal) {
  if (goal.kind == Goal::Kind::drain) return;
  const std::set<NodeId> holders = brokers_with_replicas(cluster);
  for (const Broker& broker : cluster.brokers) {
    if (!is_left_over(broker, holders) || broker.draining || contains(goal.brokers, broker.id)) continue;
    session.console.warn(fmt::format(
        "broker {} is fenced and has no replica, so the plan does not count on it. Run the command again if it "
        "starts, or unregister it if it has left",
        broker.id.value));
  }
}

void warn_about_rates(Session& session, const Cluster& cluster) {
  if (has_foreign_rate(cluster))
    session.console.warn(fmt::format("another tool has set the cluster's {}, so that rate applies", follower_rate));
  for (const Broker& broker : cluster.brokers) {
    if (broker.configs.contains(follower_rate))
      session.console.warn(
          fmt::format("broker {} has its own {}, so that rate applies there", broker.id.value, follower_rate));
  }
}

}  // namespace

void reach(Session& session, Goal goal) {
  goal.accepts_risks = session.options.force;
  const Cluster cluster = session.first_reading();
  if (const std::string fault = check_goal(cluster, goal); !fault.empty()) throw Stop(exit_failed, fault);
  warn_about_leftovers(session, cluster, goal);
  const Plan plan = make_plan(cluster, goal);
  const std::int64_t rate = expected_rate(cluster, session.options);
  add_plan(session.json, cluster, plan, rate, session.options.places);
  std::vector<Obstacle> fatal = plan.obstacles;
  std::erase_if(fatal, allows_the_rest);
  if (!fatal.empty()) throw Stop(exit_failed, obstacles_text(fatal, goal) + ". Nothing was changed");

  const std::vector<std::string> topics = topics_of(plan);
  std::string miss = obstacles_text(plan.obstacles, goal);
  OpenBrokers open = open_brokers(cluster, goal);
  if (!topics.empty() || changes_marks(cluster, goal) || !end_throttling(cluster).empty() ||
      !entry_removals(cluster, {}).empty()) {
    if (!topics.empty()) check_that_nothing_else_moves(session, cluster);
    session.insist([&] { session.admin.check_rights(topics); });
    for (const std::string& line : plan_lines(cluster, goal, plan, rate, session.options)) session.console.say(line);
    if (!topics.empty()) warn_about_rates(session, cluster);
    if (session.may_change()) {
      Mover mover(session, goal, plan);
      miss = mover.run();
      open = mover.left_open();
      session.json.key("moved_partitions")
          .value(mover.moved_partitions())
          .key("copied_bytes")
          .value(mover.copied_bytes());
      session.console.say(fmt::format("Moved {} and copied {}.", counted(mover.moved_partitions(), "partition"),
                                      bytes_text(mover.copied_bytes())));
    } else if (miss.empty()) {
      return;
    }
  }
  if (!miss.empty()) throw Stop(exit_failed, miss);
  for (const std::string& line : reached_lines(goal, open)) session.console.say(line);
  if (goal.kind != Goal::Kind::drain) return;
  session.json.key("not_cordoned").begin_array();
  for (const auto& [id, reason] : open) session.json.value(id.value);
  session.json.end_array();
}

}  // namespace hayward::tools::replicas
