// See model.h.
#include "tools/commands/status/model.h"

#include <algorithm>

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
  report.unclean_elections = zero_if_unknown(values.unclean_elections);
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
    // The first releases tell only the end of a voter's log, which they know after its first fetch.
    if (!view.fetched_ago_ms && voter.log_end_offset != no_offset) view.fetched_ago_ms = 0;
    view.state = voter.id == values.leader_id ? ReplicaState::leader : state_of(view, quorum_patience_ms);
  }
  return voters;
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
  report.crash_detection = values.crash_detection;
  for (const auto& unwatched : values.unwatched_brokers) {
    const auto row = std::ranges::lower_bound(report.brokers, unwatched.id, {}, &core::Report::Broker::id);
    if (row != report.brokers.end() && row->id == unwatched.id) row->unwatched_at = unwatched.tried_address;
  }
  add_partitions(values, report);
  if (!report.knows_metadata()) report.min_isr = {-1, -1, -1};
  for (const auto& rule : values.topic_rules) report.topic_rules.emplace_back().problem = rule.problem;
  const std::vector<std::string> of_quorum(values.problems.begin(), values.problems.end());
  model.problems = find_problems(report, of_quorum, voters_of(answer));
  return model;
}

}  // namespace hayward::tools::status
