// Writes Hayward's own metrics, and the usual metrics of a process, which have the same names in every program.
// Owner: the thread of the HTTP server.
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "engine/base/parse_number.h"
#include "schemas/messages/api_keys.h"
#include "tools/server/monitor/metrics_text.h"
#include "tools/server/monitor/status.h"
#include "tools/server/monitor/status_model.h"

namespace hayward::tools {
namespace {

using metrics::Histogram;

// Writes the buckets of a histogram. The upper bound of each bucket is twice that of the bucket before, from 131
// microseconds to 8.6 seconds.
void add_histogram(const Distribution& distribution, const std::string& labels, MetricsText& text) {
  constexpr std::size_t first = 4 * 5 + 3, last = 4 * 21 + 3;
  const std::string separator = labels.empty() ? "" : ",";
  std::uint64_t below = 0;
  for (std::size_t i = 0; i < distribution.counts.size(); ++i) {
    below += distribution.counts[i];
    if (i < first || i > last || i % 4 != 3) continue;
    const std::string bound = std::to_string(static_cast<double>(Histogram::bound_ns(i)) / 1e9);
    text.sample(below, labels + separator + label("le", bound), "_bucket");
  }
  text.sample(below, labels + separator + label("le", "+Inf"), "_bucket");
  text.sample(static_cast<double>(distribution.sum_ns) / 1e9, labels, "_sum");
  text.sample(below, labels, "_count");
}

void add_histogram(std::string_view name, std::string_view help, const Histogram& histogram, MetricsText& text) {
  Distribution distribution;
  distribution.add(histogram);
  text.family(name, "histogram", help);
  add_histogram(distribution, "", text);
}

void add_requests(const Status& status, MetricsText& text) {
  std::map<std::string_view, Distribution> by_name;
  for (std::size_t key = 0; key < metrics::ShardMetrics::api_count; ++key) {
    Distribution sum;
    for (const metrics::ShardMetrics& shard : status.shards) sum.add(shard.requests[key]);
    if (sum.count() == 0) continue;
    const messages::ApiInfo* api = messages::find_api(static_cast<std::int16_t>(key));
    by_name[api == nullptr ? "other" : api->name] = sum;
  }
  text.family("hayward_request_seconds", "histogram",
              "From the arrival of a request until its response was sent. A Fetch may wait for new records. "
              "A forwarded request counts as an Envelope and under its own name.");
  for (const auto& [name, distribution] : by_name) add_histogram(distribution, label("request", name), text);
  text.family("kafka_network_requestmetrics_requests_total", "counter",
              "Answered requests. A forwarded request counts as an Envelope and under its own name.");
  for (const auto& [name, distribution] : by_name) text.sample(distribution.count(), label("request", name));
}

void add_loops(const Status& status, MetricsText& text) {
  text.family("hayward_loop_seconds", "histogram",
              "How long each iteration of a shard's loop took: new input may have waited that long");
  for (std::size_t i = 0; i < status.shards.size(); ++i) {
    Distribution loop;
    loop.add(status.shards[i].loop);
    add_histogram(loop, label("shard", std::to_string(i)), text);
  }
  text.family("hayward_connections", "gauge", "Open connections of brokers, tools and other controllers");
  for (std::size_t i = 0; i < status.shards.size(); ++i) {
    text.sample(std::uint64_t{status.shards[i].connections}, label("shard", std::to_string(i)));
  }
}

void add_brokers(const core::Report& report, MetricsText& text) {
  text.counter("hayward_early_fences_total", "Brokers that were fenced on evidence of a crash", report.early_fences);
  text.counter("hayward_mistaken_fences_total", "Early fences after which the same process came back",
               report.mistaken_fences);
  text.family("hayward_broker_lease_age_seconds", "gauge",
              "Time since the last heartbeat of a broker; only on the active controller");
  for (const core::Report::Broker& broker : report.brokers) {
    if (broker.lease_age_ms < 0) continue;
    text.sample(static_cast<double>(broker.lease_age_ms) / 1000, label("broker", std::to_string(broker.id.value)));
  }
}

void add_watch(const core::Report& report, MetricsText& text) {
  text.gauge("hayward_watched_brokers",
             "Brokers to which this voter keeps a connection without a proxy, so that it notices their crash at once",
             report.watched_brokers);
  text.gauge("hayward_unwatched_brokers",
             "Unfenced brokers whose crash would not be noticed at once; only on the active controller",
             report.unwatched_brokers.size());
  text.gauge("hayward_stalled_brokers",
             "Brokers that send heartbeats, but have not applied new metadata for a session; only on the active "
             "controller",
             report.stalled_brokers);
  const auto add_observed = [&](std::string_view name, std::string_view help, auto value_of) {
    text.family(name, "counter", help);
    text.sample(value_of(report.observed_closed), label("evidence", "closed"));
    text.sample(value_of(report.observed_silent), label("evidence", "silent"));
  };
  add_observed("hayward_observed_fences_total", "Early fences that the mode observe has only logged",
               [](const core::ObservedCounts& counts) { return counts.fences; });
  add_observed("hayward_observed_mistakes_total", "Observed fences after which the same process came back",
               [](const core::ObservedCounts& counts) { return counts.mistakes; });
  add_observed("hayward_observed_saved_seconds_total", "Time from the observed fences until the end of the leases",
               [](const core::ObservedCounts& counts) { return static_cast<double>(counts.saved_ns) / 1e9; });
}

void add_quorum(const Status& status, MetricsText& text) {
  const core::Report& report = *status.report;
  text.family("hayward_leader_changes_total", "counter", "Changes of the quorum's leader that this node has seen");
  for (std::size_t i = 0; i < core::leader_change_reasons; ++i) {
    text.sample(report.leader_change_counts[i],
                label("reason", core::name(static_cast<core::LeaderChange::Reason>(i))));
  }
  text.gauge("hayward_brokers_ahead",
             "Brokers with committed metadata that the active controller lacks, or that empty voters wait for",
             report.brokers_ahead);
  text.gauge("hayward_history_conflict", "1 if the log of a leader contradicts the log of this node",
             report.history_conflict.empty() ? 0 : 1);
  text.gauge("hayward_open_write_age_seconds", "Age of the open write to the metadata log or to quorum-state; 0: none",
             static_cast<double>(report.open_write_ms) / 1000);
  text.gauge("hayward_report_age_seconds", "Age of these numbers; it grows while the controller does not answer",
             static_cast<double>(status.now_ns - report.at.mono.ns) / 1e9);
}

}  // namespace

void add_own_cluster_metrics(const core::Report& report, MetricsText& text) {
  text.gauge("hayward_missing_replicas", "Replicas that are not in sync", report.missing_replica_count);
  text.gauge("hayward_metadata_stale", "1 if no leader confirms this node's figures of brokers and partitions",
             is_stale(report) || !report.knows_metadata ? 1 : 0);
  text.gauge(
      "hayward_below_min_isr_partitions",
      "Partitions with a leader whose ISR is too small: producers with acks=all fail, and consumers get no new records",
      report.below_min_isr_count);
  text.gauge("hayward_at_min_isr_partitions", "Partitions that lack a replica, and have exactly their minimum ISR",
             report.at_min_isr_count);
  text.gauge("hayward_assumed_min_isr_partitions",
             "Partitions that lack a replica, and whose minimum ISR only the brokers' files know; 1 is assumed",
             report.assumed_min_isr_count);
  text.gauge("hayward_reassigning_partitions", "Partitions whose replicas are being moved", report.moving_count);
  text.family("hayward_draining_broker_replicas", "gauge", "Replicas that a broker with the mark hayward.drain has");
  for (const auto& broker : report.marked_brokers) {
    if (broker.draining) text.sample(broker.replica_count, label("broker", std::to_string(broker.id.value)));
  }
  text.family("hayward_demoted_broker_leaders", "gauge", "Partitions that a broker with the mark hayward.demote leads");
  for (const auto& broker : report.marked_brokers) {
    if (broker.demoted) text.sample(broker.leader_count, label("broker", std::to_string(broker.id.value)));
  }
  text.gauge("hayward_moving_mark", "1 while `hayward replicas` is at work, or after it was interrupted",
             report.has_moving_mark ? 1 : 0);
  text.gauge("hayward_forgotten_throttles", "Topics that throttle the replication of partitions that are not moving",
             report.forgotten_throttle_count);
  text.family("hayward_topic_rule", "gauge",
              "The settings hayward.topics.* that are set: the number, 1 for a pattern or a hidden number, or 0 "
              "if it is turned off");
  for (const core::Report::TopicRule& rule : report.topic_rules) {
    if (!rule.is_obeyed) continue;
    const bool is_pattern = rule.name == core::protected_topics_key || rule.name == core::topic_name_pattern_key;
    const std::int64_t value =
        is_pattern ? (rule.value.empty() ? 0 : 1) : parse_integer(rule.value).value_or(rule.value.empty() ? 0 : 1);
    text.sample(value, label("name", rule.name) + "," + label("source", rule.source));
  }
  text.gauge("hayward_faulty_topic_rules",
             "Settings hayward.* that are invalid, have no effect, or are probably a mistake",
             count_faulty_rules(report));
}

void add_process_metrics(const core::Report& report, MetricsText& text) {
  text.gauge("process_start_time_seconds", "When the process started, since 1970",
             static_cast<double>(report.at.wall_ms - report.uptime_ms) / 1000);
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  };
  text.counter("process_cpu_seconds_total", "CPU time", seconds(usage.ru_utime) + seconds(usage.ru_stime));

  std::ifstream memory("/proc/self/statm");
  std::int64_t virtual_pages = 0, resident_pages = 0;
  memory >> virtual_pages >> resident_pages;
  const std::int64_t page = ::sysconf(_SC_PAGESIZE);
  text.gauge("process_virtual_memory_bytes", "Virtual memory", virtual_pages * page);
  text.gauge("process_resident_memory_bytes", "Resident memory", resident_pages * page);

  // Kafka 4.4 has a gauge for each line of /proc/self/io, for example read_bytes.
  std::ifstream disk("/proc/self/io");
  std::int64_t value = 0;
  for (std::string name; disk >> name >> value;) {
    name.pop_back();  // the colon
    text.gauge("kafka_server_controllerserver_linux_disk_" + name, "From /proc/self/io", value);
  }

  std::error_code error;
  const auto open = std::distance(std::filesystem::directory_iterator("/proc/self/fd", error), {});
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  text.gauge("process_open_fds", "Open file descriptors", open);
  text.gauge("process_max_fds", "Limit of open file descriptors", limit.rlim_cur);
}

void add_own_metrics(const Status& status, MetricsText& text) {
  const core::Report& report = *status.report;
  add_requests(status, text);
  add_loops(status, text);
  add_histogram("hayward_log_sync_seconds", "From the append of a batch until it is on stable storage",
                status.controller.sync, text);
  add_histogram("hayward_commit_seconds", "On the leader: from the append of a batch until its commit",
                status.controller.commit, text);
  add_histogram("hayward_step_cpu_seconds", "CPU time of each step of the controller", status.controller.step_cpu,
                text);
  text.gauge("hayward_longest_step_cpu_seconds", "CPU time of the controller's longest step since the start",
             static_cast<double>(std::uint64_t{status.controller.longest_step_cpu_ns}) / 1e9);
  add_brokers(report, text);
  add_watch(report, text);
  add_quorum(status, text);
  add_own_cluster_metrics(report, text);
  add_process_metrics(report, text);
}

}  // namespace hayward::tools
