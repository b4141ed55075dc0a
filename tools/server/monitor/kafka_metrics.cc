// Writes metrics with the names that dashboards and alerts for Kafka's controllers use. These names come from three
// sources: the JMX exporter with Strimzi's rules, the JMX exporter with Confluent's rules, and Strimzi's metrics
// reporter. See docs/operating/monitoring.md.
// Owner: the thread of the HTTP server.
#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

#include "tools/server/monitor/metrics_text.h"
#include "tools/server/monitor/status.h"

namespace hayward::tools {
namespace {

constexpr std::size_t rate_intervals = 6;       // Kafka's rates cover the last 30 s
constexpr std::size_t quantile_intervals = 60;  // most of Kafka's quantiles cover the last 5 minutes
constexpr double no_value = std::numeric_limits<double>::quiet_NaN();

double largest_ms(const Distribution& distribution) { return distribution.quantile_ms(1); }

// "metadata.version" becomes "metadataVersion".
std::string camel_case(std::string_view feature) {
  std::string name;
  bool next_is_upper = false;
  for (const char c : feature) {
    if (c == '.') next_is_upper = true;
    else name += std::exchange(next_is_upper, false) ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return name;
}

void add_controller(const Status& status, MetricsText& text) {
  const core::Report& report = *status.report;
  std::uint64_t leader_changes = 0;
  for (const std::uint64_t count : report.leader_change_counts) leader_changes += count;
  // Usually, compute the lag at the time of the report, because the age of the report (up to two seconds) is not a lag.
  // But if the controller is stuck, there are no new reports, so compute the lag at the present time: it must grow.
  const bool is_stuck = status.now_ns - report.at.mono.ns > stuck_after_ns;
  const std::int64_t at_ms = is_stuck ? status.now_wall_ms : report.at.wall_ms;
  const std::int64_t applied_lag_ms =
      report.is_active ? 0 : std::max<std::int64_t>(0, at_ms - report.last_applied_wall_ms);
  const auto gauge = [&text](std::string_view name, std::string_view help, auto value) {
    text.gauge("kafka_controller_kafkacontroller_" + std::string(name), help, value);
  };
  gauge("activecontrollercount", "1 if this node is the active controller, else 0", int{report.is_active});
  gauge("metadataerrorcount", "Errors while applying metadata; Hayward ends at the first one", 0);
  gauge("ignoredstaticvoters", "1 if controller.quorum.voters is ignored, else 0", int{report.static_voters_ignored});
  gauge("lastappliedrecordoffset", "Offset of the last applied record", report.applied.value - 1);
  gauge("lastcommittedrecordoffset", "Offset of the last committed record", report.high_watermark.value - 1);
  gauge("lastappliedrecordtimestamp", "When the last applied record was appended, in ms", report.last_applied_wall_ms);
  gauge("lastappliedrecordlagms", "Age of the last applied record; 0 on the active controller", applied_lag_ms);
  gauge("newactivecontrollerscount", "Changes of the leader that this node has seen", leader_changes);
  gauge("timedoutbrokerheartbeatcount", "Heartbeats that were not answered in time; Hayward has no such limit", 0);
  gauge("eventqueueoperationstimedoutcount", "Events that waited too long; Hayward has no such limit", 0);
  Distribution events;
  events.add(status.controller.event_work);
  gauge("eventqueueoperationsstartedcount", "Events that the controller has begun to handle", events.count());
  // The JMX exporter rules in Bitnami's charts add "_value" to the names of three metrics.
  gauge("activecontrollercount_value", "Same as the metric without _value", int{report.is_active});
  const auto elections = [&text](std::string_view name, std::string_view help, std::uint64_t value) {
    const std::string full = "kafka_controller_controllerstats_" + std::string(name);
    text.counter(full + "_total", help, value);
    text.counter(full + "persec_total", help, value);
    text.family(full + "persec", "untyped", help);
    text.sample(value);
  };
  elections("uncleanleaderelections", "Elections of a leader that may have lost records", report.unclean_elections);
  elections("electionfromeligibleleaderreplicas", "Leaders from the eligible leader replicas",
            report.elections_from_elr);
}

void add_heartbeat_ages(const Status& status, MetricsText& text) {
  text.family("kafka_controller_kafkacontroller_timesincelastheartbeatreceivedms", "gauge",
              "Age of a broker's last heartbeat, at most the session timeout; only on the active controller");
  if (!status.report->is_active) return;
  const std::int64_t session_ms = status.report->session_ms;
  for (const auto& broker : status.report->brokers) {
    text.sample(broker.lease_age_ms < 0 ? session_ms : std::min(broker.lease_age_ms, session_ms),
                label("broker", std::to_string(broker.id.value)));
  }
}

// The histograms of JMX are filled from these counts (tools/java/src/hayward/jmx). Like Kafka's, they have whole ms.
void add_events_by_duration(const std::string& name, const Distribution& events, MetricsText& text) {
  std::map<std::int64_t, std::uint64_t> by_ms{{0, events.counts[0]}};
  for (std::size_t bucket = 1; bucket < events.counts.size(); ++bucket) {
    const std::int64_t lower_bound_ms = metrics::Histogram::bound_ns(bucket - 1) / ms_to_ns(1);
    if (events.counts[bucket] != 0) by_ms[lower_bound_ms] += events.counts[bucket];
  }
  text.family(name, "counter", "The measured events by their time in ms, which is rounded down");
  for (const auto& [ms, count] : by_ms) text.sample(count, label("ms", std::to_string(ms)));
}

// Writes both the quantiles and the count under the name `full`, because the rules of the JMX exporter differ:
// Strimzi's rules use this name for the quantiles, and Confluent's rules use it for the count.
void add_event_times(std::string_view name, std::string_view help, const Distribution& last,
                     const metrics::Histogram& all, MetricsText& text) {
  const std::string full = "kafka_controller_controllereventmanager_" + std::string(name);
  Distribution total;
  total.add(all);
  text.family(full, "untyped", help);
  for (const auto& [quantile, shown] :
       {std::pair{0.5, "0.50"}, {0.75, "0.75"}, {0.95, "0.95"}, {0.98, "0.98"}, {0.99, "0.99"}, {0.999, "0.999"}}) {
    text.sample(last.quantile_ms(quantile), label("quantile", shown));
  }
  text.sample(total.count());
  text.counter(full + "_count_total", "How many events were measured", total.count());
  add_events_by_duration(full + "_events_total", total, text);
}

// The probes of operators for Kubernetes search the text with grep and awk, so the exact form of these lines counts.
void add_role(const std::string& role, MetricsText& text) {
  constexpr std::string_view help = "The role of this node, as a label";
  const std::string long_label = label("current_state", role);
  const std::string short_label = label("state", role);
  const std::string name = "kafka_server_raft_metrics_current_state";
  for (const char* each :
       {"kafka_server_raftmetrics_current_state", "kafka_server_raftmetrics_current_state_info", name.c_str()}) {
    text.family(each, "gauge", help);
    text.sample(1, long_label + "," + short_label);
  }
  // Stackable expects `state` as the only label, but dashboards use the series above. Its pattern may begin anywhere in
  // a line, so a metric with a longer name serves it.
  text.family("stackable_" + name, "gauge", "The role of this node, in the form that Stackable's probes look for");
  text.sample(1, short_label);
  // Koperator expects the role in the name. Its older probe takes each line that begins like this for a role if the
  // second word is 1, and the space between the labels prevents that.
  std::string in_name = role;
  std::ranges::replace(in_name, '-', '_');
  text.gauge(name + "_" + in_name, "The role of this node, as the end of the name", 1);
  text.family(name + "_info", "gauge", help);
  text.sample(1, long_label + ", " + short_label);
}

void add_raft(const Status& status, MetricsText& text) {
  const core::Report& report = *status.report;
  const History::Interval recent = status.history.last(rate_intervals);
  const Distribution& commit = recent.series[static_cast<std::size_t>(Series::commit)];
  const Distribution& loop = recent.series[static_cast<std::size_t>(Series::controller_loop)];
  const bool leads = report.state == "leader";
  const auto voted = leads || report.state == "candidate" ? report.node_id : report.voted;
  const double rate =
      recent.length_ns == 0 ? 0 : static_cast<double>(recent.appended) * 1e9 / static_cast<double>(recent.length_ns);
  const double idle =
      recent.length_ns == 0
          ? 1
          : std::clamp(1 - static_cast<double>(loop.sum_ns) / static_cast<double>(recent.length_ns), 0.0, 1.0);
  const double election_ms =
      report.leader_changes.empty() ? no_value : static_cast<double>(report.leader_changes.back().without_leader_ms);

  add_role(report.state, text);
  for (const std::string prefix : {"kafka_server_raftmetrics_", "kafka_server_raft_metrics_"}) {
    const auto gauge = [&](std::string_view name, std::string_view help, auto value) {
      text.gauge(prefix + std::string(name), help, value);
    };
    gauge("current_leader", "Id of the leader; -1: not known", report.known_leader.value);
    gauge("current_vote", "Id for which this node has voted; -1: none", voted.value);
    gauge("current_epoch", "Epoch of the quorum", report.epoch.value);
    gauge("high_watermark", "All records below this offset are committed", report.high_watermark.value);
    gauge("log_end_offset", "End of the log", report.log_end_offset.value);
    gauge("log_end_epoch", "Epoch of the last record", report.last_epoch.value);
    gauge("number_of_voters", "Voters", report.voters.size());
    gauge("number_unknown_voter_connections", "Voters without a known address",
          std::ranges::count_if(report.voters, [](const auto& voter) { return core::listener_of(voter).empty(); }));
    gauge("append_records_rate", "Records per second that this leader appends", leads ? rate : 0);
    gauge("fetch_records_rate", "Records per second that this follower fetches", leads ? 0 : rate);
    gauge("commit_latency_avg", "From the append until the commit, in ms", leads ? commit.mean_ms() : no_value);
    gauge("commit_latency_max", "From the append until the commit, in ms", leads ? largest_ms(commit) : no_value);
    gauge("election_latency_avg", "How long there was no leader before the present one, in ms", election_ms);
    gauge("election_latency_max", "How long there was no leader before the present one, in ms", election_ms);
    gauge("poll_idle_ratio_avg", "Idle share of the controller's thread", idle);
    if (!leads) continue;
    gauge("number_of_observers", "Observers that fetch from this leader", report.observers.size());
    gauge("uncommitted_voter_change", "1 if a change of the voters is not committed yet",
          int{report.voter_change_pending});
  }
  text.gauge("kafka_controller_controllereventmanager_avgidleratio", "Idle share of the controller's thread", idle);
  text.gauge("kafka_server_metadataloader_avgidleratio", "Idle share of the controller's thread", idle);
}

void add_raft_channel(const metrics::PeerMetrics& peers, MetricsText& text) {
  const std::tuple<std::string, std::string_view, std::uint64_t> counters[] = {
      {"connection_creation", "Connections to other controllers that were opened", peers.opened},
      {"connection_close", "Connections to other controllers that were closed", peers.closed},
      {"request", "Requests to other controllers", peers.requests},
      {"response", "Responses of other controllers", peers.responses},
      {"outgoing_byte", "Bytes to other controllers", peers.bytes_out},
      {"incoming_byte", "Bytes from other controllers", peers.bytes_in},
      {"network_io", "Requests to and responses of other controllers", peers.requests + peers.responses}};
  for (const auto& [name, help, value] : counters) {
    text.counter("kafka_server_raftchannelmetrics_" + name + "_total", help, value);
    text.family("kafka_server_raft_channel_metrics_" + name, "untyped", help);
    text.sample(value);
  }
  const std::uint64_t open = peers.opened - std::min<std::uint64_t>(peers.closed, peers.opened);
  for (const std::string name : {"raftchannelmetrics", "raft_channel_metrics"}) {
    text.gauge("kafka_server_" + name + "_connection_count", "Open connections to other controllers", open);
  }
}

void add_metadata(const Status& status, MetricsText& text) {
  const core::Report& report = *status.report;
  text.family("kafka_server_metadataloader_finalizedlevel", "gauge", "Finalized level of each feature");
  for (const auto& [feature, level] : report.features) {
    if (feature != "kraft.version" || level > 0) text.sample(level, label("featureName", camel_case(feature)));
  }
  text.gauge("kafka_server_metadataloader_currentmetadataversion", "Finalized metadata.version",
             report.metadata_version > 0 ? report.metadata_version : -1);
  text.gauge("kafka_server_metadataloader_currentcontrollerid", "Id of the leader; -1: not known",
             report.known_leader.value);
  text.gauge("kafka_server_snapshotemitter_latestsnapshotgeneratedbytes", "Size of the newest snapshot",
             report.snapshot ? report.snapshot->second : 0);
  const std::string log = R"(partition="0",topic="__cluster_metadata")";
  text.family("kafka_log_log_logendoffset", "gauge", "End of the log");
  text.sample(report.log_end_offset.value, log);
  text.family("kafka_log_log_logstartoffset", "gauge", "Start of the log");
  text.sample(report.log_start_offset.value, log);
}

}  // namespace

void add_kafka_cluster_metrics(const core::Report& report, MetricsText& text) {
  const auto fenced = std::ranges::count_if(report.brokers, &core::Report::Broker::fenced);
  // Like Kafka, count a broker as shutting down until it registers again, even after its process has ended.
  const auto stopping =
      std::ranges::count_if(report.brokers, [](const auto& broker) { return broker.in_controlled_shutdown; });
  const auto gauge = [&text](std::string_view name, std::string_view help, auto value) {
    text.gauge("kafka_controller_kafkacontroller_" + std::string(name), help, value);
  };
  gauge("activebrokercount", "Registered brokers that are not fenced", std::ssize(report.brokers) - fenced);
  gauge("fencedbrokercount", "Registered brokers that are fenced", fenced);
  gauge("controlledshutdownbrokercount", "Brokers in a controlled shutdown", stopping);
  gauge("globaltopiccount", "Topics", report.topic_count);
  gauge("globalpartitioncount", "Partitions", report.partition_count);
  gauge("offlinepartitionscount", "Partitions without a leader", report.offline_count);
  gauge("preferredreplicaimbalancecount", "Partitions whose leader is not the first replica", report.imbalanced);
  gauge("offlinepartitionscount_value", "Same as the metric without _value", report.offline_count);
  gauge("preferredreplicaimbalancecount_value", "Same as the metric without _value", report.imbalanced);

  text.family("kafka_controller_kafkacontroller_brokerregistrationstate", "gauge",
              "10: the broker is fenced, 20: in a controlled shutdown, 30: active");
  for (const auto& broker : report.brokers) {
    const int state = broker.fenced ? 10 : broker.in_controlled_shutdown ? 20 : 30;
    text.sample(state, label("broker", std::to_string(broker.id.value)));
  }
}

void add_kafka_metrics(const Status& status, MetricsText& text) {
  add_kafka_cluster_metrics(*status.report, text);
  add_controller(status, text);
  add_heartbeat_ages(status, text);
  const History::Interval last = status.history.last(quantile_intervals);
  add_event_times("eventqueuetimems", "How long requests waited for the controller, in ms, and their number",
                  last.series[static_cast<std::size_t>(Series::event_wait)], status.controller.event_wait, text);
  add_event_times("eventqueueprocessingtimems", "How long the controller handled events, in ms, and their number",
                  last.series[static_cast<std::size_t>(Series::event_work)], status.controller.event_work, text);
  add_raft(status, text);
  add_raft_channel(status.controller.peers, text);
  add_metadata(status, text);
}

}  // namespace hayward::tools
