// See election.h.
#include "tools/commands/replicas/plan/election.h"

#include <algorithm>
#include <tuple>

#include "schemas/runtime/assert.h"

namespace hayward::tools::replicas {
namespace {

bool lacks_epoch(const ReplicaLog& log) { return log.is_readable() && log.end.offset > 0 && !log.last_epoch; }

bool comes_first(const Election& election, NodeId leader) {
  const auto first = std::ranges::find_if_not(election.logs, &ReplicaLog::is_missing);
  return first != election.logs.end() && first->broker == leader;
}

bool is_passed_over(const Cluster& cluster, const Election& election, NodeId leader) {
  return cluster.find(leader)->demoted && std::ranges::any_of(election.logs, [&](const ReplicaLog& log) {
           return !log.is_missing() && !cluster.find(log.broker)->demoted;
         });
}

// A log without records loses its epochs in a restart. That does not matter if no other log ends before it.
bool can_compare_epochs(const std::vector<ReplicaLog>& logs) {
  return std::ranges::none_of(logs, [&](const ReplicaLog& log) {
    const auto is_shorter = [&](const ReplicaLog& other) {
      return other.last_epoch && other.end.offset < log.end.offset;
    };
    return lacks_epoch(log) && (!log.is_expired || std::ranges::any_of(logs, is_shorter));
  });
}

// A move under way keeps its target. If it removes the chosen replica, that replica joins the target for a moment.
void plan_orders(const Cluster& cluster, Election& election) {
  election.order_after = election.partition->target();
  if (std::erase_if(election.order_after, [&](NodeId id) { return !cluster.is_registered(id); }) > 0)
    election.problems.push_back(Election::Problem::drops_replica);
  if (election.order_after.empty()) election.order_after = {election.leader};
  election.order_before = election.order_after;
  std::erase(election.order_before, election.leader);
  election.order_before.insert(election.order_before.begin(), election.leader);
}

}  // namespace

LeaderEpoch EpochSearch::question() const {
  HAYWARD_ASSERT(!is_done(), "a search that is done has no question");
  return LeaderEpoch{static_cast<std::int32_t>((low_ + high_) / 2)};
}

void EpochSearch::take(const LogPosition& end_of_epoch) {
  const std::int64_t asked = question().value;
  if (end_of_epoch.result == LogPosition::Result::not_in_log) {
    high_ = asked - 1;
  } else if (!end_of_epoch.is_found() || end_of_epoch.offset > log_end_ || end_of_epoch.epoch.value > asked) {
    found_.reset();
    high_ = -1;
  } else if (end_of_epoch.offset < log_end_) {
    low_ = asked + 1;
  } else {
    // An earlier epoch can end here too, if this one had no writes.
    found_ = end_of_epoch.epoch;
    high_ = std::int64_t{end_of_epoch.epoch.value} - 1;
  }
}

const ReplicaLog* Election::log_on(NodeId broker) const {
  const auto at = std::ranges::find(logs, broker, &ReplicaLog::broker);
  return at == logs.end() ? nullptr : &*at;
}

Nodes Election::missing() const {
  Nodes found;
  for (const ReplicaLog& log : logs) {
    if (log.is_missing()) found.push_back(log.broker);
  }
  return found;
}

bool Election::is_as_good(NodeId broker) const {
  const ReplicaLog *chosen = log_on(leader), *other = log_on(broker);
  HAYWARD_ASSERT(chosen != nullptr, "the election has chosen a replica");
  return other == chosen || (other != nullptr && other->is_readable() && (other->is_expired || !lacks_epoch(*other)) &&
                             other->end.offset == chosen->end.offset && other->last_epoch == chosen->last_epoch);
}

bool Election::may_run(bool force) const {
  return problems.empty() || (force && leader != no_node && problems.front() != Problem::worse_successor);
}

void choose_leader(const Cluster& cluster, Election& election) {
  using Problem = Election::Problem;
  const std::vector<ReplicaLog>& logs = election.logs;
  if (std::ranges::none_of(logs, &ReplicaLog::is_readable)) return election.problems.push_back(Problem::no_replica);

  const bool knows_epochs = can_compare_epochs(logs);
  const auto is_offline = [&](NodeId id) { return contains(election.partition->offline, id); };
  // Of equal logs, the one that the controller prefers wins.
  const auto rank = [&](const ReplicaLog& log) {
    return std::tuple(log.is_readable(), knows_epochs && log.last_epoch ? log.last_epoch->value : -1, log.end.offset,
                      !is_offline(log.broker), !cluster.find(log.broker)->demoted);
  };
  election.leader = std::ranges::max_element(logs, {}, rank)->broker;

  if (std::ranges::count(logs, ReplicaLog::State::unreadable, &ReplicaLog::state) > 0)
    election.problems.push_back(Problem::unreadable_log);
  const auto may_be_better = [&](const ReplicaLog& log) {
    return log.broker != election.leader && log.end.offset > 0 && !log.is_expired;
  };
  if (!knows_epochs && std::ranges::any_of(logs, may_be_better)) election.problems.push_back(Problem::unknown_epoch);
  if (is_offline(election.leader)) election.problems.push_back(Problem::offline_directory);
  if (logs.front().broker == election.leader) return;
  // Hayward guarantees the result only for the very first replica, but that is not worth the loss of a replica.
  const bool would_drop = std::ranges::count(logs, ReplicaLog::State::unregistered, &ReplicaLog::state) > 0;
  if (!would_drop || !is_next_leader(cluster, election, election.leader)) plan_orders(cluster, election);
}

bool is_next_leader(const Cluster& cluster, const Election& now, NodeId leader) {
  return comes_first(now, leader) && !is_passed_over(cluster, now, leader) && !contains(now.partition->offline, leader);
}

}  // namespace hayward::tools::replicas
