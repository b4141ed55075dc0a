// See cancel.h.
#include "tools/commands/replicas/cancel.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "engine/base/counted.h"
#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

using Operation = ConfigChange::Operation;

// What one round changes, in this order.
struct CleanUp {
  std::vector<Reassignment> moves;
  std::vector<TopicChange> topics;
  std::map<NodeId, ConfigChanges> brokers;
  ConfigChanges cluster;
  std::vector<std::string> stuck;  // moves that cannot be cancelled; they keep their throttles

  bool is_empty() const { return moves.empty() && topics.empty() && brokers.empty() && cluster.empty(); }
};

void add_foreign_throttles(const Cluster& cluster, CleanUp& work) {
  work.topics.clear();
  for (const Topic& topic : cluster.topics) {
    if (!topic.configs.throttled_followers.empty() || !topic.configs.throttled_leaders.empty())
      work.topics.push_back({topic.name, {{Operation::remove, follower_list}, {Operation::remove, leader_list}}});
  }
  for (const char* key : {follower_rate, leader_rate}) {
    for (const Broker& broker : cluster.brokers) {
      if (broker.is_up() && broker.configs.contains(key)) work.brokers[broker.id].push_back({Operation::remove, key});
    }
    if (cluster.configs.contains(key) && std::ranges::count(work.cluster, key, &ConfigChange::key) == 0)
      work.cluster.push_back({Operation::remove, key});
  }
}

// `refused` has the reason for each move that the controller did not cancel.
CleanUp plan_clean_up(const Cluster& cluster, bool of_all_tools, const std::map<std::string, std::string>& refused) {
  CleanUp work;
  Entries needed;
  for (const PartitionRef& move : moving_partitions(cluster)) {
    if (!of_all_tools && !is_own_move(cluster, move)) continue;
    const auto refusal = refused.find(move.name());
    if (refusal == refused.end() && move.partition->can_cancel()) {
      work.moves.push_back({move});
      continue;
    }
    work.stuck.push_back(
        fmt::format("{} ({})", move.name(), refusal != refused.end() ? refusal->second : "no old replica is in sync"));
    add_entries(move, needed);
  }
  for (const PartitionRef& move : of_all_tools ? std::vector<PartitionRef>{} : strangers_on_own_rate(cluster))
    work.stuck.push_back(move.name() +
                         " (it may be another tool's, but this command's rate applies to it; --force cancels it)");
  work.topics = entry_removals(cluster, needed);
  if (!work.stuck.empty()) return work;
  work.cluster = end_throttling(cluster);
  if (of_all_tools) add_foreign_throttles(cluster, work);
  return work;
}

// Nobody tells whether such a broker has rates of its own, and they would apply again when it returns.
Nodes brokers_with_unknown_rates(const Cluster& cluster) {
  Nodes found;
  for (const Broker& broker : cluster.brokers) {
    if (!broker.is_up() && cluster.is_registered(broker.id)) found.push_back(broker.id);
  }
  return found;
}

void remove_unknown_rates(Session& session, const Cluster& cluster) {
  const ConfigChanges removal{{Operation::remove, follower_rate}, {Operation::remove, leader_rate}};
  for (const NodeId id : brokers_with_unknown_rates(cluster)) {
    session.insist_at_controller(id, fmt::format("{},{}", follower_rate, leader_rate),
                                 [&] { session.admin.change_broker_at_controller(id, removal); });
  }
}

void show_plan(Session& session, const Cluster& cluster, const CleanUp& work) {
  session.console.say(fmt::format("Plan for cluster {}: cancel {}, and remove the throttles of {}.", cluster.id,
                                  counted(work.moves.size(), "move"),
                                  session.options.force ? "all tools" : "this command"));
  for (const Reassignment& move : work.moves)
    session.console.say(fmt::format("  {} goes back to {}", move.name(), ids_text(move.partition->origin())));
  for (const std::string& line : session.options.force ? foreign_throttles(cluster) : std::vector<std::string>{})
    session.console.say("  " + line);
}

// A running `drain` can start a move between the reading and the changes. So a round makes one kind of change, and the
// mark goes only after a reading that found nothing else.
void make_next_change(Admin& admin, const CleanUp& work, std::map<std::string, std::string>& refused) {
  if (!work.moves.empty()) {
    for (const Refusal& refusal : admin.reassign(work.moves, true)) {
      if (refusal.code != ErrorCode::no_reassignment_in_progress) refused[refusal.partition] = refusal.text;
    }
  } else if (!work.topics.empty()) {
    admin.change_topics(work.topics);
  } else if (!work.brokers.empty()) {
    for (const auto& [broker, changes] : work.brokers) admin.change_broker(broker, changes);
  } else {
    admin.change_cluster(work.cluster);
  }
}

}  // namespace

void cancel(Session& session) {
  Cluster cluster = session.first_reading(false);
  std::map<std::string, std::string> refused;
  CleanUp work = plan_clean_up(cluster, session.options.force, refused);
  std::set<std::string> topics;
  for (const TopicChange& change : work.topics) topics.insert(change.topic);
  session.json.key("plan").begin_object().key("moves").begin_array();
  for (const Reassignment& move : work.moves) {
    add_name(session.json.begin_object(), move);
    session.json.key("to").array(move.partition->origin());
    session.json.end_object();
    topics.insert(move.topic->name);
  }
  session.json.end_array().end_object();

  const bool is_forced = session.options.force;
  if (!work.is_empty() || (is_forced && !brokers_with_unknown_rates(cluster).empty())) {
    session.insist([&] { session.admin.check_rights({topics.begin(), topics.end()}); });
    show_plan(session, cluster, work);
    if (session.may_change()) {
      session.repeat([&] {
        cluster = session.admin.read(Reading::full);
        work = plan_clean_up(cluster, is_forced, refused);
        if (!work.is_empty()) make_next_change(session.admin, work, refused);
        return work.is_empty();
      });
      if (is_forced && work.stuck.empty()) remove_unknown_rates(session, cluster);
    } else if (work.stuck.empty()) {
      return;
    }
  }
  if (!work.stuck.empty())
    throw Stop(exit_failed, "these moves cannot be cancelled now, and keep their throttles: " + some_of(work.stuck));
  session.console.say("No move and no throttle of this command is left.");
  if (!moving_partitions(cluster).empty() || !foreign_throttles(cluster).empty())
    session.console.say("Other tools have moves or throttles. " + session.advise("cancel --force") +
                        " ends those too.");
}

}  // namespace hayward::tools::replicas
