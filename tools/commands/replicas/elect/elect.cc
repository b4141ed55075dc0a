// See elect.h.
#include "tools/commands/replicas/elect/elect.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "engine/base/counted.h"
#include "tools/commands/replicas/describe.h"

namespace hayward::tools::replicas {
namespace {

// A round is one request, so that little time passes between the check and the election.
constexpr std::size_t checked_at_once = 2000, named_failures = 10;

std::vector<PartitionRef> offline_partitions(const Cluster& cluster, const Selection& selection) {
  const std::set<std::string> names(selection.topics.begin(), selection.topics.end());
  const std::set<std::int32_t> indexes(selection.partitions.begin(), selection.partitions.end());
  for (const std::string& name : names) {
    const Topic* topic = cluster.find(name);
    if (topic == nullptr) throw Stop(exit_failed, "the topic \"{}\" does not exist", name);
    for (const std::int32_t index : indexes) {
      if (topic->find(PartitionIndex{index}) == nullptr)
        throw Stop(exit_failed, "the partition {}-{} does not exist", name, index);
    }
  }
  std::vector<PartitionRef> offline;
  for (const Topic& topic : cluster.topics) {
    if (!names.empty() && !names.contains(topic.name)) continue;
    for (const Partition& partition : topic.partitions) {
      if (partition.leader == no_node && (indexes.empty() || indexes.contains(partition.index.value)))
        offline.push_back({&topic, &partition});
    }
  }
  return offline;
}

void find_rivals(Session& session, std::vector<Election>& plans) {
  std::vector<Nodes> successors;
  session.insist([&] { successors = session.admin.find_successors({plans.begin(), plans.end()}); });
  for (std::size_t i = 0; i < plans.size(); ++i) {
    for (const ReplicaLog& log : plans[i].logs) {
      if (log.is_readable() && contains(successors.at(i), log.broker) && !plans[i].is_as_good(log.broker))
        plans[i].rivals.push_back(log.broker);
    }
  }
}

// An offline directory does not stop a rival under Java, because a new order makes its broker report the new disk.
bool could_elect_rival(Session& session, const std::vector<Election>& plans) {
  bool is_safe = std::ranges::all_of(plans, [](const Election& plan) { return plan.rivals.empty(); });
  if (is_safe) return false;
  session.admin.check_right_to_elect();
  session.insist([&] { is_safe = session.admin.can_choose_leaders(); });
  return !is_safe;
}

// Empty if the plan still holds.
std::string what_has_changed(const Cluster& cluster, const Election& plan, const Election& now) {
  const ReplicaLog* chosen = now.log_on(plan.leader);
  if (chosen == nullptr || !chosen->is_readable() ||
      (contains(now.partition->offline, plan.leader) && !contains(plan.partition->offline, plan.leader)))
    return fmt::format("broker {} has the most complete replica, but is no longer available", plan.leader.value);
  for (const ReplicaLog& log : now.logs) {
    const ReplicaLog* before = plan.log_on(log.broker);
    if (before == nullptr) return "the replicas have changed since the plan";
    if ((before->is_missing() && !log.is_missing()) || (!before->is_readable() && log.is_readable()))
      return fmt::format("broker {} has come back, and may have more records", log.broker.value);
    if (log.is_readable() && log.end != before->end) return "the logs have changed since the plan";
  }
  if (now.logs.front().broker == plan.leader || is_next_leader(cluster, now, plan.leader)) return {};
  return "the order of the replicas has changed since the plan";
}

// False if another tool has assigned something else meanwhile. If a move was removing only the chosen replica, Java's
// controller changes the order, but keeps the target.
bool has_order_of(const Election& plan, const Partition& now) {
  return now.target() == plan.order_before || (now.replicas == plan.order_before && now.target() == plan.order_after);
}

class Elections {
 public:
  Elections(Session& session, const Cluster& planned, const std::vector<Election>& plans)
      : session_(session), planned_(planned) {
    for (const Election& plan : plans) {
      Attempt& attempt = attempts_.emplace_back(Attempt{&plan});
      positions_.emplace(plan.name(), attempts_.size() - 1);
      if (!plan.may_run(session.options.force)) attempt.give_up(why_left_out(plan));
    }
  }

  bool has_work() const { return std::ranges::any_of(attempts_, &Attempt::is_open); }

  void carry_out() {
    const auto step = [this](void (Elections::*work)()) {
      try {
        session_.insist([&] { (this->*work)(); });
      } catch (const Stop& stop) {
        if (!stop_) stop_ = stop;
      }
    };
    step(&Elections::change_orders);
    while (!stop_ && has_work() && !session_.console.is_interrupted()) step(&Elections::elect_some);
    step(&Elections::restore_orders);
    for (Attempt& attempt : attempts_) {
      if (attempt.step == Step::planned) attempt.give_up("the command has ended early. Run it again");
      if (!attempt.is_open()) continue;
      attempt.failure =
          fmt::format("the result of the election is unknown. Check that broker {} leads, or run the command again",
                      attempt.plan->leader.value);
    }
  }

  void show_results() const {
    std::vector<std::string> not_needed;
    Json& json = session_.json.key("results").begin_array();
    for (const Attempt& attempt : attempts_) {
      add_name(json.begin_object(), *attempt.plan);
      json.key("result").value(result_of(attempt.step));
      json.key("leader").value(attempt.leader == no_node ? std::nullopt : std::optional(attempt.leader.value));
      json.key("error").value(attempt.failure.empty() ? std::nullopt : std::optional(attempt.failure));
      json.key("order_changed").value(attempt.has_other_order).end_object();
      if (attempt.step == Step::not_needed)
        not_needed.push_back(fmt::format("{} (broker {})", attempt.plan->name(), attempt.leader.value));
    }
    json.end_array();
    const auto elected = std::ranges::count(attempts_, Step::elected, &Attempt::step);
    session_.console.say(
        fmt::format("Elected the planned leader for {} of {}.", elected, counted(attempts_.size(), "partition")));
    if (!not_needed.empty())
      session_.console.say("These got a leader without this command: " + some_of(not_needed) + ".");
  }

  // A new leader can have the records of a transaction, but lack the marker that has ended it (KAFKA-20716).
  void show_open_transactions() const {
    std::vector<LogQuestion> questions;
    for (const Attempt& attempt : attempts_) {
      const ReplicaLog* log = attempt.plan->log_on(attempt.leader);
      if (log != nullptr && log->is_readable()) questions.push_back({*attempt.plan, attempt.leader});
    }
    const std::vector<LogPosition> answers = session_.admin.find_in_logs(LogPlace::transactions, questions);
    std::vector<std::string> unknown;
    Json& json = session_.json.key("open_transactions").begin_array();
    for (std::size_t i = 0; i < questions.size(); ++i) {
      const Election& plan = *attempts_[positions_.at(questions[i].name())].plan;
      if (!answers.at(i).is_found()) unknown.push_back(plan.name());
      for (const auto& [start, producer] : answers[i].transactions) {
        if (start >= plan.log_on(questions[i].broker)->end.offset) continue;  // it began after the election
        add_name(json.begin_object(), plan);
        json.key("producer_id").value(producer).key("start_offset").value(start).end_object();
        show_transaction(session_, plan, producer, start);
      }
    }
    json.end_array();
    if (!unknown.empty()) {
      session_.console.warn("cannot tell whether an open transaction stops read_committed consumers of " +
                            some_of(unknown) + ". See \"End a hanging transaction\" in docs/operating/replicas.md");
    }
  }

  void throw_failures() const {
    // A wrong leader comes first, because the user must act before the better replica returns.
    std::map<std::pair<bool, std::string>, std::vector<std::string>> failures;
    std::vector<std::string> orders, texts;
    for (const Attempt& attempt : attempts_) {
      if (!attempt.failure.empty())
        failures[{attempt.step != Step::wrong_leader, attempt.failure}].push_back(attempt.plan->name());
      if (attempt.has_other_order)
        orders.push_back(attempt.plan->name() + " to " + ids_text(attempt.plan->order_after));
    }
    if (stop_) texts.emplace_back(stop_->what());
    std::size_t others = 0;
    for (const auto& [failure, names] : failures) {
      if (failure.first && texts.size() >= named_failures) others += names.size();
      else texts.push_back(some_of(names) + ": " + failure.second);
    }
    if (others > 0) texts.push_back(counted(others, "other partition") + " may still be offline");
    for (const std::string& order : orders) session_.console.warn("the replicas were not set back: " + order);
    if (!orders.empty()) {
      texts.push_back(
          fmt::format("The order of the replicas may still be changed for {}; kafka-reassign-partitions.sh "
                      "can set it back once all their brokers run",
                      counted(orders.size(), "partition")));
    }
    if (!texts.empty()) throw Stop(stop_ ? stop_->exit_code : exit_failed, fmt::format("{}", fmt::join(texts, ". ")));
  }

 private:
  enum class Step : std::uint8_t {
    planned,
    requested,  // the response is missing, so the election may have happened or not
    accepted,   // the next reading shows who leads
    // These are final, except that an offline partition can get a leader by itself.
    elected,
    wrong_leader,
    not_needed,
    deleted,
    offline,
  };

  struct Attempt {
    const Election* plan;
    Step step = Step::planned;
    PartitionRef now{};  // in the last reading; null if the topic was deleted
    NodeId leader = no_node;
    bool may_be_ours = false;      // a request of this command may have chosen the leader, also one without a response
    bool has_other_order = false;  // or may have it
    std::string failure{};

    bool is_open() const { return step <= Step::accepted; }
    void give_up(const std::string& why) {
      step = Step::offline;
      failure = "still offline, because " + why;
    }
  };

  static const char* result_of(Step step) {
    switch (step) {
      case Step::requested:
      case Step::accepted: return "unknown";
      case Step::elected: return "elected";
      case Step::wrong_leader: return "wrong_leader";
      case Step::not_needed: return "not_needed";
      case Step::deleted: return "deleted";
      case Step::planned:
      case Step::offline: return "offline";
    }
    std::unreachable();
  }

  Attempt& attempt_of(const std::string& partition) {
    const auto found = positions_.find(partition);
    if (found == positions_.end()) throw Unavailable("the cluster answers for another partition: " + partition);
    return attempts_[found->second];
  }

  void read() {
    cluster_ = session_.admin.read(Reading::quick);
    for (Attempt& attempt : attempts_) {
      const Topic* topic = cluster_.find(attempt.plan->topic->name);
      const bool exists = topic != nullptr && topic->id == attempt.plan->topic->id;
      attempt.now = {topic, exists ? topic->find(attempt.plan->partition->index) : nullptr};
      if (attempt.now.partition == nullptr) attempt = {attempt.plan, Step::deleted};
      else if (attempt.is_open() || attempt.step == Step::offline) note_leader(attempt);
    }
  }

  static void note_leader(Attempt& attempt) {
    attempt.leader = attempt.now.partition->leader;
    if (attempt.leader != no_node) attempt.failure.clear();
    if (attempt.leader == no_node) {
      if (attempt.step == Step::accepted) attempt.give_up("the new leader has failed at once. Run the command again");
    } else if (!attempt.may_be_ours) {
      attempt.step = Step::not_needed;
    } else if (attempt.plan->is_as_good(attempt.leader)) {
      attempt.step = Step::elected;
    } else {
      attempt.step = Step::wrong_leader;
      attempt.failure = fmt::format(
          "broker {0} leads instead of broker {1}, and may have fewer records. If broker {1} is "
          "down, copy its logs before you start it, because it will delete what broker {0} lacks",
          attempt.leader.value, attempt.plan->leader.value);
    }
  }

  void change_orders() {
    read();
    if (session_.console.is_interrupted()) return;
    std::vector<Reassignment> changes;
    for (Attempt& attempt : attempts_) {
      if (!attempt.is_open() || attempt.plan->order_before.empty()) continue;
      // Another target comes from an earlier try or from another tool. The check before the election covers both.
      if (attempt.now.partition->target() != attempt.plan->partition->target()) continue;
      changes.push_back({attempt.now, attempt.plan->order_before});
      attempt.has_other_order = true;
    }
    for (const Refusal& refusal : session_.admin.reassign(changes, true)) {
      Attempt& attempt = attempt_of(refusal.partition);
      if (!is_next_leader(planned_, *attempt.plan, attempt.plan->leader))
        attempt.give_up("the controller refuses to put the best replica first (" + refusal.text + ")");
    }
  }

  void elect_some() {
    read();
    std::vector<PartitionRef> next, checked;
    bool only_first = true;
    for (const Attempt& attempt : attempts_) {
      if (!attempt.is_open() || next.size() == checked_at_once) continue;
      const Nodes& replicas = attempt.now.partition->replicas;
      const bool is_first = !replicas.empty() && replicas.front() == attempt.plan->leader;
      if (next.empty()) only_first = is_first;
      if (is_first == only_first) next.push_back(attempt.now);
    }
    for (const Election& now : read_log_ends(session_.admin, cluster_, next)) {
      Attempt& attempt = attempt_of(now.name());
      const std::string change = what_has_changed(cluster_, *attempt.plan, now);
      if (change.empty()) checked.push_back(attempt.now);
      else attempt.give_up(change + ". Run the command again for a new plan");
    }
    if (checked.empty() || session_.console.is_interrupted()) return;
    std::set<std::string> repeated;
    for (const PartitionRef& each : checked) {
      Attempt& attempt = attempt_of(each.name());
      attempt.step = Step::requested;
      if (std::exchange(attempt.may_be_ours, true)) repeated.insert(each.name());
    }
    const std::vector<Refusal> refusals = session_.admin.elect_unclean(checked, only_first);
    for (const PartitionRef& each : checked) attempt_of(each.name()).step = Step::accepted;
    for (const Refusal& refusal : refusals) {
      Attempt& attempt = attempt_of(refusal.partition);
      attempt.give_up("the controller refuses the election (" + refusal.text + "). Run the command again");
      if (refusal.code == ErrorCode::election_not_needed) attempt.may_be_ours = repeated.contains(refusal.partition);
    }
  }

  void restore_orders() {
    read();
    std::vector<Reassignment> changes;
    for (Attempt& attempt : attempts_) {
      attempt.has_other_order = attempt.has_other_order && has_order_of(*attempt.plan, *attempt.now.partition);
      if (attempt.has_other_order) changes.push_back({attempt.now, attempt.plan->order_after});
    }
    const std::vector<Refusal> refusals = session_.admin.reassign(changes, true);
    for (Attempt& attempt : attempts_) attempt.has_other_order = false;
    for (const Refusal& refusal : refusals) attempt_of(refusal.partition).has_other_order = true;
    if (!refusals.empty()) throw Stop(exit_failed, "the controller refuses the old order (" + refusals[0].text + ")");
  }

  Session& session_;
  const Cluster& planned_;
  Cluster cluster_;
  std::vector<Attempt> attempts_;
  std::map<std::string, std::size_t> positions_;  // in attempts_, by the name of the partition
  std::optional<Stop> stop_;                      // the first error that has ended a step
};

}  // namespace

void elect(Session& session, const Selection& selection) {
  const Cluster cluster = session.first_reading();
  std::vector<Election> plans = plan_elections(session.admin, cluster, offline_partitions(cluster, selection));
  find_rivals(session, plans);
  const bool is_dangerous = could_elect_rival(session, plans);
  for (Election& plan : plans) {
    if (is_dangerous && !plan.rivals.empty()) plan.problems = {Election::Problem::worse_successor};
  }
  add_elections(session.json, plans, session.options.force);
  if (plans.empty())
    return session.console.say(selection.topics.empty() ? "No partition is offline."
                                                        : "None of these partitions is offline.");
  session.admin.check_right_to_elect();
  show_elections(session, cluster, plans);
  Elections elections(session, cluster, plans);
  if (elections.has_work() && session.may_change()) {
    if (!is_dangerous && could_elect_rival(session, plans))
      throw Stop(exit_failed, "another kind of controller has become active. Run the command again for a new plan");
    elections.carry_out();
    elections.show_results();
    elections.show_open_transactions();
  }
  elections.throw_failures();
}

}  // namespace hayward::tools::replicas
