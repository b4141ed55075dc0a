// See status_json.h.
#include "tools/server/monitor/status_json.h"

#include <fmt/format.h>

#include <algorithm>

#include "engine/base/address_of.h"

namespace hayward::tools {
namespace {

// Only this thread can see that the controller's thread hangs, because such a controller answers no command.
bool is_stuck(const Status& status) { return status.now_ns - status.report->at.mono.ns > stuck_after_ns; }

std::vector<Problem> problems_of(const Status& status) {
  const core::Report& report = *status.report;
  std::span<const ReplicaView> voters;
  if (status.quorum != nullptr && !is_stale(report)) voters = status.quorum->voters;
  std::vector<Problem> problems = find_problems(report, voters);
  if (!is_stuck(status)) return problems;
  const std::int64_t silent_s = (status.now_ns - report.at.mono.ns) / ms_to_ns(1000);
  problems.insert(problems.begin(),
                  {true, "quorum", fmt::format("the controller of this node has not answered for {} s", silent_s)});
  return problems;
}

// The address of the leader's controller listener; empty if it is not known.
std::string leader_address(const core::Report& report) {
  if (is_stale(report)) return {};
  const auto voter = std::ranges::find(report.voters, report.leader_id, &core::Report::Voter::id);
  if (voter != report.voters.end()) return core::listener_of(*voter);
  return report.leader_endpoint ? address_of(*report.leader_endpoint) : "";
}

void add_voters(const Status& status, Json& json) {
  json.key("voters").begin_array();
  for (const core::Report::Voter& voter : status.report->voters) {
    const ReplicaView* view = status.quorum && !is_stale(*status.report) ? status.quorum->find(voter.id) : nullptr;
    json.begin_object().key("id").value(voter.id.value).key("address").value(core::listener_of(voter));
    if (view == nullptr) json.key("state").null();
    else json.key("state").value(name(view->state)).key("lag").value(view->lag);
    json.key("fetched_ago_ms").value(view == nullptr ? std::nullopt : view->fetched_ago_ms).end_object();
  }
  json.end_array();
}

void add_leader_changes(const core::Report& report, Json& json) {
  json.key("leader_changes").begin_array();
  for (const core::LeaderChange& change : report.leader_changes) {
    json.begin_object()
        .key("epoch")
        .value(change.epoch.value)
        .key("leader")
        .value(change.leader.value)
        .key("before")
        .value(change.before.value)
        .key("reason")
        .value(core::name(change.reason))
        .key("handed_over")
        .value(change.handed_over)
        .key("at")
        .value(change.at_wall_ms)
        .key("without_leader_ms")
        .value(change.without_leader_ms)
        .end_object();
  }
  json.end_array();
}

void add_brokers(const core::Report& report, Json& json) {
  json.key("brokers").begin_array();
  for (const core::Report::Broker& broker : report.brokers) {
    // Scripts rely on "state", and people get "state_text".
    const char* state = broker.fenced ? "fenced" : broker.in_controlled_shutdown ? "shutting down" : "unfenced";
    json.begin_object().key("id").value(broker.id.value).key("epoch").value(broker.epoch.value);
    json.key("state").value(state).key("state_text").value(state_text(broker, report.session_ms));
    json.key("fenced").value(broker.fenced).key("address").value(core::listener_of(broker));
    json.key("host").value(broker.host).key("port").value(broker.port).key("rack").value(broker.rack);
    json.key("lease_age_ms").value(broker.lease_age_ms).key("metadata_offset").value(broker.metadata_offset.value);
    json.key("leaders").value(broker.leader_count).key("replicas").value(broker.replica_count);
    json.key("in_sync").value(broker.in_sync_count).key("offline").value(broker.offline_count);
    json.key("copying").value(broker.copying_count).key("directories").value(broker.directory_count);
    json.key("cordoned_directories").value(broker.cordoned_count).end_object();
  }
  json.end_array();
}

void add_crash_detection(const core::Report& report, Json& json) {
  const auto or_null = [](std::string_view text) { return text.empty() ? std::nullopt : std::optional(text); };
  json.key("crash_detection").begin_object().key("mode").value(or_null(report.crash_detection));
  json.key("unwatched").begin_array();
  for (const core::Report::UnwatchedBroker& broker : report.unwatched_brokers) {
    json.begin_object().key("id").value(broker.id.value).key("tried").value(or_null(broker.tried_address));
    json.key("text").value(unwatched_text(1, broker.tried_address, broker.missing_proof)).end_object();
  }
  json.end_array().end_object();
}

void add_partitions(const core::Report& report, Json& json) {
  json.key("partitions").begin_object().key("topics").value(report.topic_count);
  json.key("total").value(report.partition_count).key("offline").value(report.offline_count);
  json.key("missing_replicas").value(report.missing_replica_count);
  json.key("lagging_replicas").value(report.lagging_replica_count).key("reassigning").value(report.moving_count);
  json.key("troubled").begin_array();
  for (const core::Report::TroubledPartition& partition : report.troubled_partitions) {
    json.begin_object().key("topic").value(partition.topic).key("index").value(partition.partition_index.value);
    json.key("leader").value(partition.leader_id.value).key("in_sync").value(partition.in_sync_count);
    json.key("replicas").value(partition.replica_count).end_object();
  }
  json.end_array().end_object();
}

void add_min_isr(const core::Report& report, Json& json) {
  json.key("min_isr").begin_object().key("below").value(report.below_min_isr_count);
  json.key("at").value(report.at_min_isr_count).key("assumed").value(report.assumed_min_isr_count);
  json.key("topics_below").array(report.topics_below_min_isr).key("topics_at").array(report.topics_at_min_isr);
  json.end_object();
}

void add_moves(const core::Report& report, Json& json) {
  json.key("moves").begin_object().key("moving").value(report.moving_count).key("partitions").begin_array();
  for (const core::Report::Move& move : report.moves) {
    json.begin_object().key("topic").value(move.topic).key("index").value(move.partition_index.value);
    json.key("adding").array(move.adding_replicas).key("removing").array(move.removing_replicas).end_object();
  }
  json.end_array().key("marked_brokers").begin_array();
  for (const core::Report::MarkedBroker& broker : report.marked_brokers) {
    json.begin_object().key("id").value(broker.id.value).key("draining").value(broker.draining);
    json.key("demoted").value(broker.demoted).key("registered").value(broker.registered);
    json.key("replicas").value(broker.replica_count).key("leaders").value(broker.leader_count).end_object();
  }
  json.end_array().key("moving_mark").value(report.has_moving_mark);
  json.key("forgotten_throttles").value(report.forgotten_throttle_count);
  json.key("throttled_topics").array(report.throttled_topics).end_object();
}

void add_rules(const core::Report& report, Json& json) {
  json.key("topic_rules").begin_array();
  for (const core::Report::TopicRule& rule : report.topic_rules) {
    json.begin_object().key("name").value(rule.name).key("value").value(rule.value);
    json.key("source").value(rule.source).key("problem").value(rule.problem);
    if (rule.checked_topics >= 0)
      json.key("matched_topics").value(rule.matched_topics).key("checked_topics").value(rule.checked_topics);
    json.end_object();
  }
  json.end_array();
}

void add_latencies(const History& history, Json& json) {
  json.key("latencies").begin_object().key("times").begin_array();
  for (const History::Interval& interval : history.all()) json.value(interval.end_wall_ms);
  json.end_array();
  for (const auto& [name, series] :
       {std::pair{"heartbeats", Series::heartbeats}, {"changes", Series::changes}, {"sync", Series::sync}}) {
    json.key(name).begin_object();
    for (const auto& [key, quantile] : {std::pair{"p50", 0.5}, {"p99", 0.99}, {"p999", 0.999}}) {
      json.key(key).begin_array();
      for (const History::Interval& interval : history.all()) {
        json.value(interval.series[static_cast<std::size_t>(series)].quantile_ms(quantile));
      }
      json.end_array();
    }
    json.end_object();
  }
  json.end_object();
}

}  // namespace

void add_problems(Json& json, std::string_view key, std::span<const Problem> problems) {
  json.key(key).begin_array();
  for (const Problem& problem : problems) {
    json.begin_object().key("severe").value(problem.severe).key("text").value(problem.text);
    json.key("kind").value(problem.kind).end_object();
  }
  json.end_array();
}

void add_status(Json& json, const core::Report& report, std::span<const Problem> problems, bool stale) {
  json.key("node").value(report.node_id.value).key("version").value(report.version);
  json.key("uptime_ms").value(report.uptime_ms).key("session_ms").value(report.session_ms);
  json.key("role").value(role_text(report)).key("stale").value(stale);
  add_problems(json, "problems", problems);
  add_brokers(report, json);
  add_crash_detection(report, json);
  add_partitions(report, json);
  add_min_isr(report, json);
  add_moves(report, json);
  add_rules(report, json);
}

void add_page(Json& json, const Status& status) {
  const core::Report& report = *status.report;
  add_status(json, report, problems_of(status), is_stale(report) || is_stuck(status));
  json.key("cluster_id").value(report.cluster_id).key("state").value(report.state);
  json.key("leader").value(report.leader_id.value).key("leader_address").value(leader_address(report));
  json.key("epoch").value(report.epoch.value).key("metadata_known").value(report.knows_metadata);
  json.key("shows_topics").value(status.why_hidden.empty()).key("why_hidden").value(status.why_hidden);
  add_voters(status, json);
  add_leader_changes(report, json);
  add_latencies(status.history, json);
  json.key("events").begin_array();
  for (const LogEvent& event : status.events) {
    json.begin_object()
        .key("at")
        .value(event.wall_ms)
        .key("level")
        .value(event.level)
        .key("text")
        .value(event.text)
        .key("subject")
        .value(event.subject)
        .key("kind")
        .value(event.kind)
        .end_object();
  }
  json.end_array();
}

std::string status_json(const Status& status) {
  Json json;
  add_page(json.begin_object(), status);
  return json.end_object().take();
}

}  // namespace hayward::tools
