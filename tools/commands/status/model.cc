// Turns a controller's answer back into the report from which the status page is made (status_model.h). So the command
// finds the same problems as the page, also for Java's controller.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "engine/base/counted.h"
#include "tools/commands/status/print.h"
#include "tools/server/monitor/quorum_watch.h"

namespace hayward::tools::status {
namespace {

std::size_t zero_if_unknown(std::int64_t count) { return static_cast<std::size_t>(std::max<std::int64_t>(count, 0)); }
std::optional<std::int64_t> if_known(std::int64_t ms) { return ms < 0 ? std::nullopt : std::optional(ms); }

void add_partitions(const Values& values, core::Report& report) {
  report.offline = zero_if_unknown(values.offline_count);
  report.lagging_replicas = zero_if_unknown(values.lagging_replica_count);
  report.behind.assign(values.lagging_brokers.begin(), values.lagging_brokers.end());
  for (const auto& partition : values.troubled_partitions)
    report.troubled.push_back({std::string(partition.topic), partition.partition_index, partition.leader_id});
  report.min_isr = {values.below_min_isr_count, values.at_min_isr_count, values.assumed_min_isr_count};
  report.topics_below_min_isr.assign(values.topics_below_min_isr.begin(), values.topics_below_min_isr.end());
  report.topics_at_min_isr.assign(values.topics_at_min_isr.begin(), values.topics_at_min_isr.end());
  report.recent_unclean_elections = zero_if_unknown(values.unclean_elections);
  report.moves.moving = zero_if_unknown(values.moving_count);
  report.moves.has_moving_mark = values.has_moving_mark;
  report.moves.forgotten_throttles = zero_if_unknown(values.forgotten_throttle_count);
}

// Only the leader knows the states of the voters. The values for a standby of Java come from the leader, too.
std::vector<ReplicaView> voters_of(const Report& answer) {
  const Values& values = answer.values;
  std::vector<ReplicaView> voters;
  if (values.leader_id == no_node || (values.leader_id != values.node_id && !answer.is_java())) return voters;
  for (const auto& voter : values.voters) {
    ReplicaView& view = voters.emplace_back();
    view.id = voter.id;
    view.fetched_ago_ms = if_known(voter.last_fetch_age_ms);
    view.caught_up_ago_ms = if_known(voter.caught_up_age_ms);
    const bool answers = std::ranges::count(answer.unreachable_voters, voter.id) == 0;
    view.state = voter.id == values.leader_id ? ReplicaState::leader : state_of(view, quorum_patience_ms);
    if (!answers && view.fetched_ago_ms >= unreachable_ms) view.state = ReplicaState::silent;
  }
  return voters;
}

// A leader that is cut off notices this only after some seconds. Followers fetch twice per second.
bool hears_majority(const Values& values) {
  constexpr std::int64_t recently_ms = 1500;
  const auto is_heard = [&](const auto& voter) {
    return voter.id == values.leader_id || if_known(voter.last_fetch_age_ms).value_or(recently_ms) < recently_ms;
  };
  return 2 * std::ranges::count_if(values.voters, is_heard) > std::ssize(values.voters);
}

std::string blind_spot(const Report& answer, const core::Report& report) {
  const Values& values = answer.values;
  if (is_stale(report)) return "this node has no leader that confirms its figures";
  if (!report.knows_metadata()) return "the brokers and partitions are not known";
  if (voters_of(answer).empty())
    return fmt::format("a standby does not see the other voters; ask the leader, node {}", values.leader_id.value);
  if (values.high_watermark == no_offset || !(values.is_active || answer.is_java()))
    return "the new leader has not committed anything yet";
  if (!hears_majority(values)) return "most voters are late, so the leader may be cut off";
  for (const core::Report::Broker& broker : report.brokers) {
    if (state_text(broker, values.session_ms) != state_text(broker, -1))
      return fmt::format("the heartbeat of broker {} is late", broker.id.value);
  }
  return {};
}

// Only the active controller sees the voters and detects crashes, and its settings can differ from the standby's.
void add_view_of_leader(const Report& leader, Model& model) {
  const Model leaders = model_of(leader);
  for (const Problem& problem : leaders.problems) {
    const auto is_same = [&](const Problem& own) {
      return own.kind == problem.kind && (own.kind != "quorum" || own.text == problem.text);
    };
    if (std::ranges::any_of(model.problems, is_same)) continue;
    const auto place =
        problem.severe ? std::ranges::find(model.problems, false, &Problem::severe) : model.problems.end();
    model.problems.insert(place,
                          {problem.severe, problem.kind,
                           fmt::format("node {}, the leader, reports: {}", leader.values.node_id.value, problem.text)});
  }
  model.blind_spot = leaders.blind_spot;
  model.report.crash_detection = leaders.report.crash_detection;
}

std::pair<std::string_view, std::string> verdict_of(const Report& answer, const Model& model) {
  if (const auto severe = std::ranges::count(model.problems, true, &Problem::severe); severe > 0)
    return {"unhealthy", counted(severe, "problem") + ", see below"};
  if (!model.problems.empty()) return {"needs attention", counted(model.problems.size(), "warning") + ", see below"};
  if (!model.blind_spot.empty()) return {"not sure", "no problem is visible, but " + model.blind_spot};
  const Values& values = answer.values;
  return {"healthy",
          fmt::format("{} up to date, {} active, {} online and in sync", counted(values.voters.size(), "voter"),
                      counted(values.brokers.size(), "broker"), counted(values.partition_count, "partition"))};
}

}  // namespace

Model model_of(const Report& answer) {
  const Values& values = answer.values;
  Model model;
  core::Report& report = model.report;
  report.node = values.node_id;
  report.active = values.is_active;
  report.leader = values.leader_id;
  report.leader_answers = values.leader_id != no_node;
  report.open_write_ms = values.open_write_ms;
  report.unapplied_records = values.unapplied_records;
  report.applied = Offset{answer.why_no_metadata.empty() ? 1 : 0};  // for knows_metadata()
  for (const auto& broker : values.brokers) {
    core::Report::Broker& row = report.brokers.emplace_back();
    row.id = broker.id;
    row.fenced = broker.fenced;
    row.shutting_down = broker.in_controlled_shutdown;
    row.lease_age_ms = if_known(broker.lease_age_ms);
  }
  if (answer.java_leads) report.crash_detection = "off";
  else if (values.is_active) report.crash_detection = values.crash_detection;
  for (const auto& unwatched : values.unwatched_brokers) {
    const auto row = std::ranges::lower_bound(report.brokers, unwatched.id, {}, &core::Report::Broker::id);
    if (row == report.brokers.end() || row->id != unwatched.id) continue;
    row->unwatched_at = unwatched.tried_address;
    row->missing_proof = static_cast<core::MissingProof>(unwatched.missing_proof);
  }
  add_partitions(values, report);
  if (!report.knows_metadata()) report.min_isr = {-1, -1, -1};
  for (const auto& rule : values.topic_rules) report.topic_rules.emplace_back().problem = rule.problem;
  const std::vector<std::string> of_quorum(values.problems.begin(), values.problems.end());
  model.problems = find_problems(report, of_quorum, voters_of(answer));
  if (answer.java_leads && (!values.marked_brokers.empty() || !values.topic_rules.empty()))
    model.problems.push_back({false, "rules", "marks and rules have no effect while Java's controller leads"});
  model.blind_spot = blind_spot(answer, report);
  if (answer.of_leader != nullptr && !is_stale(report)) add_view_of_leader(*answer.of_leader, model);
  std::tie(model.verdict, model.reason) = verdict_of(answer, model);
  return model;
}

}  // namespace hayward::tools::status
