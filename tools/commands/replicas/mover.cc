// See mover.h.
#include "tools/commands/replicas/mover.h"

#include <fmt/format.h>

#include <algorithm>

#include "engine/core/marks.h"
#include "tools/commands/replicas/describe.h"
#include "tools/commands/replicas/throttles.h"

namespace hayward::tools::replicas {
namespace {

// A refusal can come from a change between the reading and the request, so it counts only when it repeats.
constexpr int most_setbacks = 3;
// One partition must not hold up the others, but if this many fail, the cause is not theirs.
constexpr std::size_t most_left_out = 20;
constexpr double mark_delay_s = 10;
constexpr std::size_t elections_in_one_round = 100;

std::string key_of(const Obstacle& obstacle) {
  return obstacle.topic != nullptr ? obstacle.name() : std::to_string(obstacle.broker.value);
}

std::string left_out_text(const std::map<std::string, std::string>& left_out, const Plan& plan, const Goal& goal) {
  std::vector<std::string> reasons;
  reasons.reserve(left_out.size());
  for (const auto& [partition, reason] : left_out) reasons.push_back(reason);
  return some_of(reasons) + (plan.obstacles.empty() ? "" : "; " + obstacles_text(plan.obstacles, goal)) +
         ". Running the command again continues the work";
}

std::string unelected_text(const Plan& plan, const Goal& goal) {
  std::vector<std::string> names;
  names.reserve(plan.elections.size());
  for (const PartitionRef& each : plan.elections) names.push_back(each.name());
  return left_out_text({{"", "the preferred replica does not lead " + some_of(names)}}, plan, goal);
}

}  // namespace

Mover::Mover(Session& session, const Goal& goal, const Plan& first)
    : session_(session),
      goal_(goal),
      drained_(goal.kind == Goal::Kind::drain ? goal.brokers : Nodes{}),
      rate_to_set_(session.options.rate),
      rate_(session.options.rate.value_or(default_rate)),
      begun_s_(session.console.now_s()) {
  for (const Obstacle& obstacle : first.obstacles) first_obstacles_.insert(key_of(obstacle));
  goal_.confirmed_risks.emplace();
  for (const Move& move : first.moves) {
    if (move.risks.any()) goal_.confirmed_risks->insert(move.name());
  }
}

std::string Mover::run() {
  session_.repeat([this] { return round(); });
  return result_;
}

bool Mover::round() {
  if (session_.console.is_interrupted()) give_up("the command was interrupted");
  const bool had_given_up = !given_up_.empty();
  try {
    const Reading reading = std::exchange(reading_, Reading::quick);
    return step(session_.admin.read(reading), reading);
  } catch (const Stop& stop) {
    if (had_given_up) {
      throw Stop(exit_failed, "{}. Throttles may be left; {} removes them", stop.what(), session_.advise("cancel"));
    }
    give_up(stop.what());
    return false;
  }
}

bool Mover::step(const Cluster& cluster, Reading reading) {
  if (ending_.is_half_ended(cluster, session_.console.now_s())) return false;
  notice_ended_moves(cluster);
  if (!check_marks(cluster)) return false;
  const std::vector<PartitionRef> own = own_moves(cluster);
  if (cancel_harmful_moves(cluster, own)) return false;

  const bool goes_on = given_up_.empty();
  Plan plan =
      goes_on ? make_plan(cluster, goal_) : Plan{.moves = {}, .under_way = own, .elections = {}, .obstacles = {}};
  if (!left_out_.empty())
    std::erase_if(plan.moves, [this](const Move& move) { return left_out_.contains(move.name()); });
  std::vector<Move> next = next_moves(cluster, plan, pace(), stalls_.partitions());
  const bool moves = !own.empty() || !next.empty();
  set_marks(cluster, own, next);
  const bool cordons = goes_on && set_cordons(cluster);
  set_throttles(cluster, own, next);
  if (!next.empty() && !session_.console.is_interrupted()) start(cluster, std::move(next));
  const bool elects = elect(plan);
  show_progress(plan);
  for (const std::string& line : stalls_.check(cluster, plan.under_way, rate_, session_.console.now_s()))
    session_.console.warn(line);

  if (moves || elects || !plan.moves.empty() || !plan.under_way.empty()) {
    blocked_since_.reset();
    return false;
  }
  if (cordons || waits_for(plan) || waits_for_strangers(cluster)) return false;
  // The end needs a full reading that found no own entry, because an earlier run can have left one on any topic.
  if (reading != Reading::full || !entry_removals(cluster, {}).empty()) {
    reading_ = Reading::full;
    return false;
  }
  remove_marks(cluster);
  left_open_ = open_brokers(cluster, goal_);
  if (goes_on && !left_out_.empty() && !is_reached(cluster)) result_ = left_out_text(left_out_, plan, goal_);
  else if (goes_on && !plan.elections.empty()) result_ = unelected_text(plan, goal_);
  else if (goes_on) result_ = obstacles_text(plan.obstacles, goal_);
  else if (is_forbidden_) result_ = given_up_;
  else if (!is_reached(cluster)) result_ = given_up_ + ". Running the command again continues the work";
  return true;
}

bool Mover::waits_for_strangers(const Cluster& cluster) {
  const std::vector<PartitionRef> strangers = strangers_on_own_rate(cluster);
  if (!strangers.empty() && !std::exchange(has_named_strangers_, true)) {
    session_.console.warn(
        fmt::format("this command's rate also throttles the move of {}, so it waits for that move to end",
                    strangers.front().name()));
  }
  return !strangers.empty();
}

// A new broker with the id of an unregistered one would inherit its mark.
void Mover::remove_marks(const Cluster& cluster) {
  marks_due_s_.erase(std::string(core::moving_mark));
  ConfigChanges changes = end_throttling(cluster);
  for (const NodeId id : drained_) {
    const Broker* broker = cluster.find(id);
    if (broker == nullptr || !is_mark_outdated(cluster, *broker)) continue;
    changes.push_back({ConfigChange::Operation::remove, core::mark_name(core::drain_mark, id)});
    session_.console.say(
        fmt::format("Broker {} is unregistered, so its mark is removed. A cordon can outlive it, and {} removes that.",
                    id.value, session_.advise(fmt::format("restore {}", id.value))));
  }
  if (!changes.empty()) session_.admin.change_cluster(changes);
}

// The moves under way, or a second run of the same command, may have done the rest.
bool Mover::is_reached(const Cluster& cluster) const {
  const Plan rest = make_plan(cluster, goal_);
  return rest.moves.empty() && rest.under_way.empty() && rest.elections.empty() && rest.obstacles.empty() &&
         std::ranges::all_of(registered_and_drained(cluster), [&](NodeId id) {
           return cluster.configs.contains(core::mark_name(core::drain_mark, id));
         });
}

void Mover::give_up(const std::string& reason) {
  if (!given_up_.empty()) return;
  given_up_ = reason;
  if (started_.empty()) return;
  session_.console.warn(
      fmt::format("{}. No further move starts. The command waits for the moves under way, and then removes its "
                  "throttles. {} ends them sooner",
                  reason, session_.advise("cancel")));
}

void Mover::count_setback(const std::string& partition, const std::string& reason) {
  if (++setbacks_[partition] < most_setbacks) return;
  left_out_[partition] = reason;
  if (left_out_.size() >= most_left_out) give_up(reason);
}

void Mover::notice_ended_moves(const Cluster& cluster) {
  std::string cancelled;
  std::erase_if(started_, [&](const auto& entry) {
    const Started& move = entry.second;
    const Topic* topic = cluster.find(move.topic);
    const Partition* now = topic != nullptr && topic->id == move.topic_id ? topic->find(move.index) : nullptr;
    if (now == nullptr) return true;  // the topic was deleted
    if (now->is_moving()) return false;
    if (std::ranges::is_permutation(now->replicas, move.target)) {
      ++moved_partitions_;
      copied_bytes_ += move.copies * now->bytes();
    } else if (!move.is_cancelled) {
      cancelled = entry.first;
    }
    return true;
  });
  // Whoever cancels a move does not want it to start again.
  if (!cancelled.empty()) give_up("another command has cancelled or changed the move of " + cancelled);
}

// An unregistered broker gets no partitions anyway, so it needs no mark.
Nodes Mover::registered_and_drained(const Cluster& cluster) const {
  Nodes ids = drained_;
  std::erase_if(ids, [&](NodeId id) { return !cluster.is_registered(id); });
  return ids;
}

// Returns false while the broker does not show a mark that was set a moment ago. A broker applies the cluster's configs
// a little later than the rest of the metadata.
bool Mover::check_marks(const Cluster& cluster) {
  std::vector<std::string> marks{std::string(core::moving_mark)};
  const Nodes registered = registered_and_drained(cluster);
  for (const NodeId id : drained_) {
    if (contains(registered, id)) marks.push_back(core::mark_name(core::drain_mark, id));
    else marks_due_s_.erase(core::mark_name(core::drain_mark, id));
  }
  for (const std::string& mark : marks) {
    if (cluster.configs.contains(mark)) {
      marks_due_s_[mark] = 0;
      missed_marks_.erase(mark);
    } else if (const auto due = marks_due_s_.find(mark); due != marks_due_s_.end()) {
      // A mark goes when its broker is unregistered, and one reading can show the first without the second.
      if (session_.console.now_s() < due->second || missed_marks_.insert(mark).second) return false;
      marks_due_s_.erase(due);
      give_up("another command has removed the mark " + mark);
    }
  }
  return true;
}

std::vector<PartitionRef> Mover::own_moves(const Cluster& cluster) {
  std::vector<PartitionRef> own;
  for (const PartitionRef& move : moving_partitions(cluster)) {
    const Partition& now = *move.partition;
    if (is_own_move(cluster, move))  // perhaps from an earlier run
      started_.try_emplace(
          move.name(), Started{move.topic->name, move.topic->id, now.index, now.target(), {}, std::ssize(now.adding)});
    const auto started = started_.find(move.name());
    if (started == started_.end()) continue;
    own.push_back(move);
    // A broker that restarts forgets where it was told to put a replica.
    std::erase_if(started->second.directories, [&](const auto& named) {
      const Copy* copy = now.copy_on(named.first);
      if (copy == nullptr) return false;
      const std::string& used = cluster.find(named.first)->directories[copy->directory].path;
      if (used != named.second) {
        session_.console.warn(fmt::format("broker {} has put {} into {} instead of {}", named.first.value, move.name(),
                                          used, named.second));
      }
      return true;
    });
  }
  return own;
}

// A full disk ends a broker or fails a directory with all its replicas. A move to a broker that is being drained is
// useless, and never ends if that broker is dead.
bool Mover::cancel_harmful_moves(const Cluster& cluster, const std::vector<PartitionRef>& own) {
  const int limit = (goal_.max_disk_percent + 100) / 2;
  const std::vector<PartitionRef> overfilling = overfilling_moves(cluster, limit);
  std::vector<Reassignment> harmful;
  std::map<std::string, std::string> reasons;
  for (const PartitionRef& move : own) {
    const bool overfills = std::ranges::count(overfilling, move.partition, &PartitionRef::partition) > 0;
    const bool is_useless = std::ranges::any_of(
        move.partition->adding, [&](NodeId id) { return cluster.find(id)->draining || contains(drained_, id); });
    if (!(overfills || is_useless) || !move.partition->can_cancel() || setbacks_[move.name()] > most_setbacks) continue;
    harmful.push_back({move});
    started_.at(move.name()).is_cancelled = true;
    reasons[move.name()] =
        overfills ? fmt::format("would fill a disk above {}%", limit) : "goes to a broker that is being drained";
  }
  if (harmful.empty()) return false;
  const std::vector<Refusal> refusals = session_.admin.reassign(harmful, true);
  for (const auto& [partition, reason] : reasons) {
    const auto refusal = std::ranges::find(refusals, partition, &Refusal::partition);
    const std::string line = fmt::format("the move of {} {}", partition, reason);
    session_.console.warn(refusal == refusals.end() ? line + ", so it was cancelled"
                                                    : line + ", but was not cancelled: " + refusal->text);
    count_setback(partition, line);
  }
  return true;
}

// Every broker logs all its settings after a change of the cluster's configs, so these are written only when missing.
void Mover::set_marks(const Cluster& cluster, const std::vector<PartitionRef>& own, const std::vector<Move>& next) {
  const bool moves = !own.empty() || !next.empty();
  ConfigChanges changes;
  if (moves) {
    if (!rate_to_set_ && !cluster.configs.contains(follower_rate)) rate_to_set_ = rate_;
    changes = begin_throttling(cluster, rate_to_set_);
  }
  for (const NodeId id : given_up_.empty() ? registered_and_drained(cluster) : Nodes{}) {
    const std::string mark = core::mark_name(core::drain_mark, id);
    if (!cluster.configs.contains(mark)) changes.push_back({ConfigChange::Operation::set, mark, "true"});
  }
  ConfigChanges all = moves ? stand_in_changes(cluster, own, next) : ConfigChanges{};
  all.insert(all.end(), changes.begin(), changes.end());
  if (!all.empty()) session_.admin.change_cluster(all);
  for (const ConfigChange& change : changes) marks_due_s_[change.key] = session_.console.now_s() + mark_delay_s;
  // The user may change the rate while the command runs.
  if (!rate_to_set_ || has_foreign_rate(cluster)) rate_ = rate_of(cluster).value_or(rate_);
  if (moves) rate_to_set_.reset();
}

// Java's controller ignores the mark, but it obeys a cordon. Returns whether a broker may be about to show one.
bool Mover::set_cordons(const Cluster& cluster) {
  bool waits = false;
  for (const NodeId id : drained_) {
    const Broker* broker = cluster.find(id);
    if (broker == nullptr || !broker->is_up()) continue;
    if (broker->is_cordoned()) {
      seen_cordons_.insert(id);
      continue;
    }
    const bool is_lost = seen_cordons_.contains(id) && !has_partial_cordon(*broker);
    if (is_lost || (needs_cordon(*broker) && !cordons_due_s_.contains(id))) {
      try {
        session_.admin.change_broker(id, {{ConfigChange::Operation::set, cordon, "*"}});
      } catch (const Stop& stop) {
        session_.console.warn(fmt::format("broker {} cannot be cordoned: {}", id.value, stop.what()));
      }
      if (seen_cordons_.erase(id) > 0)
        session_.console.warn(
            fmt::format("something has removed the cordon of broker {}, so it is set again", id.value));
      cordons_due_s_[id] = session_.console.now_s() + longest_wait_for_cordon_s;
    }
    const auto due = cordons_due_s_.find(id);
    waits = waits || (due != cordons_due_s_.end() && session_.console.now_s() < due->second);
  }
  return waits;
}

void Mover::set_throttles(const Cluster& cluster, const std::vector<PartitionRef>& own, const std::vector<Move>& next) {
  Entries wanted;
  for (const PartitionRef& move : own) add_entries(move, wanted);
  if (const auto lost = entry_additions(cluster, wanted);
      !lost.empty() && session_.console.now_s() >= next_warning_s_) {
    next_warning_s_ = session_.console.now_s() + 60;
    session_.console.warn(
        fmt::format("something has removed {} from the topic {}, so it is set again. Strimzi's Topic "
                    "Operator does this unless Cruise Control is enabled",
                    follower_list, lost.front().topic));
  }
  for (const Move& move : next) {
    for (const NewReplica& to : move.added)
      wanted[move.topic->name].insert(own_entry(move.partition->index, to.broker));
  }
  for (const auto& changes : {entry_removals(cluster, wanted), entry_additions(cluster, wanted)}) {
    if (!changes.empty()) session_.admin.change_topics(changes);
  }
}

void Mover::start(const Cluster& cluster, std::vector<Move> next) {
  // Left alone, a broker takes the directory with the fewest partitions, however full it is.
  std::map<NodeId, std::vector<Placement>> placements;
  for (const Move& move : next) {
    for (const NewReplica& to : move.added) {
      const std::vector<Directory>& directories = cluster.find(to.broker)->directories;
      if (directories.size() > 1) placements[to.broker].push_back({move, directories[to.directory].path});
    }
  }
  for (const auto& [broker, of_broker] : placements) {
    for (const Refusal& refusal : session_.admin.place(broker, of_broker)) {
      const std::string line =
          fmt::format("broker {} refuses the directory for {}: {}", broker.value, refusal.partition, refusal.text);
      // Kafka cannot choose the directory for a topic with a very long name. The check of the disks still applies.
      if (refusal.code == ErrorCode::invalid_topic_exception) {
        session_.console.warn(line + ". The broker chooses one itself");
        continue;
      }
      count_setback(refusal.partition, line);
      std::erase_if(next, [&](const Move& move) { return move.name() == refusal.partition; });
    }
  }

  std::vector<Reassignment> reassignments;
  reassignments.reserve(next.size());
  for (const Move& move : next) {
    reassignments.push_back({move, move.target});
    ending_.expect(move);
  }
  const std::vector<Refusal> refusals = session_.admin.reassign(reassignments, goal_.kind == Goal::Kind::factor);
  for (const Move& move : next) {
    started_[move.name()] = {move.topic->name,      move.topic->id, move.partition->index, move.target, {},
                             std::ssize(move.added)};
  }
  for (const auto& [broker, of_broker] : placements) {
    for (const Placement& placement : of_broker) {
      if (const auto move = started_.find(placement.name()); move != started_.end())
        move->second.directories[broker] = placement.directory;
    }
  }
  for (const Refusal& refusal : refusals) started_.erase(refusal.partition);
  for (const Refusal& refusal : refusals) {
    std::string line = fmt::format("the controller refuses to move {}: {}", refusal.partition, refusal.text);
    if (line.ends_with('.')) line.pop_back();
    is_forbidden_ |= refusal.code == ErrorCode::policy_violation;
    if (refusal.code == ErrorCode::policy_violation) give_up(line);
    else count_setback(refusal.partition, line);
  }
}

// An election can fail, and a restart of the broker undoes it, so each partition gets a few.
bool Mover::elect(const Plan& plan) {
  std::vector<PartitionRef> due;
  for (const PartitionRef& each : plan.elections) {
    if (due.size() < elections_in_one_round && elections_[each.name()] < most_setbacks) due.push_back(each);
  }
  if (due.empty()) return false;
  const std::vector<Refusal> refusals = session_.admin.elect_preferred(due);
  if (!refusals.empty())
    session_.console.warn(fmt::format("the leader of {} was not changed: {}", refusals[0].partition, refusals[0].text));
  for (const PartitionRef& each : due) ++elections_[each.name()];
  return true;
}

// An obstacle that the confirmed plan did not have is often a broker that restarts.
bool Mover::waits_for(const Plan& plan) {
  const auto is_new = [this](const Obstacle& obstacle) { return !first_obstacles_.contains(key_of(obstacle)); };
  if (std::ranges::none_of(plan.obstacles, is_new)) return false;
  if (!blocked_since_) {
    blocked_since_ = session_.console.now_s();
    session_.console.warn(fmt::format("{}. Waiting for {}", obstacles_text(plan.obstacles, goal_),
                                      duration_text(session_.options.patience_s)));
  }
  return session_.console.now_s() < *blocked_since_ + session_.options.patience_s;
}

void Mover::show_progress(const Plan& plan) {
  Remainder left = remainder_of(plan, pace());
  if (left.partitions == 0) return;
  for (const Obstacle& each : plan.obstacles) {
    if (each.topic != nullptr && !first_obstacles_.contains(key_of(each))) left.bytes += each.partition->bytes();
  }
  // The moves that will not start any more were not copied.
  if (!given_up_.empty() && !std::exchange(shows_only_own_moves_, true)) total_bytes_ = done_bytes_ + left.bytes;
  total_bytes_ = std::max(total_bytes_, left.bytes);
  done_bytes_ = total_bytes_ - left.bytes;
  Progress progress{done_bytes_, left.bytes, left.partitions, left.seconds};
  // The network or the disks can be slower than the rate. The first few percent say little about that.
  if (progress.bytes_done > total_bytes_ / 20) {
    const double share_left = static_cast<double>(left.bytes) / static_cast<double>(progress.bytes_done);
    progress.seconds_left = std::max(left.seconds, (session_.console.now_s() - begun_s_) * share_left);
  }
  session_.console.show(progress);
}

}  // namespace hayward::tools::replicas
