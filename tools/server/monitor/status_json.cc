// See status_json.h.
#include "tools/server/monitor/status_json.h"

#include <fmt/format.h>

#include "engine/base/json.h"
#include "engine/core/node/problems.h"
#include "engine/core/raft/guards/disk_watch.h"
#include "tools/server/monitor/moves_and_rules.h"
#include "tools/server/monitor/topics/phrases.h"

namespace hayward::tools {
namespace {

class Problems {
 public:
  explicit Problems(Json& json) : json_(json) { json_.key("problems").begin_array(); }
  ~Problems() { json_.end_array(); }
  Problems(const Problems&) = delete;
  Problems& operator=(const Problems&) = delete;

  // `kind` tells the page which view has the details.
  void add(bool condition, bool severe, const std::string& text, std::string_view kind = "quorum") {
    if (!condition) return;
    json_.begin_object().key("severe").value(severe).key("text").value(text).key("kind").value(kind).end_object();
  }

 private:
  Json& json_;
};

std::vector<NodeId> fenced_brokers(const core::Report& report) {
  std::vector<NodeId> ids;
  for (const core::Report::Broker& broker : report.brokers) {
    if (broker.fenced) ids.push_back(broker.id);
  }
  return ids;
}

// Names some topics of the report's partitions in trouble, for example ", in topics such as orders and payments".
std::string example_topics(const core::Report& report, bool offline) {
  constexpr std::size_t most = 3;
  std::vector<std::string> names;
  for (const core::Report::Partition& partition : report.troubled) {
    const bool fits = offline == (partition.leader == no_node);
    if (fits && names.size() < most && std::ranges::count(names, partition.topic) == 0)
      names.push_back(partition.topic);
  }
  return names.empty() ? "" : ", for example in " + enumeration(names, names.size());
}

void add_metadata_problems(const core::Report& report, Problems& problems) {
  const auto fenced = fenced_brokers(report);
  problems.add(report.offline > 0, true,
               readable_count(report.offline, "partition") + " without a leader" + example_topics(report, true),
               "offline");
  problems.add(report.unclean_elections > 0, false,
               readable_count(report.unclean_elections, "partition") + " may have lost records by an unclean election",
               "unclean");
  problems.add(!fenced.empty(), false,
               broker_names(fenced) + (fenced.size() == 1 ? " is" : " are") + " fenced: stopped or unreachable",
               "fenced");
  problems.add(report.missing_replicas > 0, false,
               readable_count(report.missing_replicas, "replica") + " not in sync on " + broker_names(report.behind) +
                   example_topics(report, false),
               "not_in_sync");
  // Tools set a throttle shortly before a move, and remove it some time after it.
  const core::MovesReport& moves = report.moves;
  problems.add(moves.forgotten_throttles > 0 && moves.moving == 0 && !moves.has_moving_mark, false,
               "replication is throttled in " + readable_count(moves.forgotten_throttles, "topic") +
                   ", although no partition is moving. `hayward replicas status` shows the throttles",
               "throttles");
  problems.add(count_faulty_rules(report) > 0, false, "a rule for topics or another config of Hayward is faulty",
               "rules");
}

void add_problems(const Status& status, Json& json) {
  const core::Report& report = *status.report;
  const std::int64_t silent_ns = status.now_ns - report.at.mono.ns;
  Problems problems(json);
  problems.add(silent_ns > stuck_after_ns, true,
               fmt::format("the controller of this node has not answered for {} s", silent_ns / ms_to_ns(1000)));
  problems.add(report.open_write_ms >= core::raft::stalled_write_ms, true,
               fmt::format("a write to the disk of this node has taken {} s so far", report.open_write_ms / 1000));
  for (const std::string& text : core::quorum_problems(report)) problems.add(true, true, text);
  problems.add(report.unapplied_records > 0, false,
               "topics and brokers are not known yet: " +
                   readable_count(static_cast<std::size_t>(report.unapplied_records), "record") +
                   " of the log will be applied when a leader has confirmed them");
  if (!report.knows_metadata()) return;
  add_metadata_problems(report, problems);
  if (!status.quorum || !report.leader_answers) return;
  for (const ReplicaView& voter : status.quorum->voters) {
    problems.add(voter.is_stalled_leader() && voter.id != report.node, false,
                 fmt::format("the leader {} has waited for its disk for {} s", voter.id.value,
                             voter.caught_up_ago_ms.value_or(0) / 1000));
    problems.add(voter.state == ReplicaState::silent, false, fmt::format("voter {} does not fetch", voter.id.value));
    problems.add(voter.state == ReplicaState::behind, false, fmt::format("voter {} is behind", voter.id.value));
  }
}

void add_voters(const Status& status, Json& json) {
  json.key("voters").begin_array();
  for (const core::Report::Replica& voter : status.report->voters) {
    const ReplicaView* view = status.quorum && status.report->leader_answers ? status.quorum->find(voter.id) : nullptr;
    json.begin_object().key("id").value(voter.id.value).key("address").value(voter.address);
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
    json.begin_object()
        .key("id")
        .value(broker.id.value)
        .key("address")
        .value(broker.address)
        .key("rack")
        .value(broker.rack)
        .key("fenced")
        .value(broker.fenced)
        .key("stopping")
        .value(broker.shutting_down)
        .key("lease_age_ms")
        .value(broker.lease_age_ms)
        .key("leaders")
        .value(broker.leaders)
        .key("replicas")
        .value(broker.replicas)
        .key("in_sync")
        .value(broker.in_sync)
        .key("offline")
        .value(broker.offline)
        .end_object();
  }
  json.end_array();
}

void add_partitions(const core::Report& report, Json& json) {
  json.key("partitions")
      .begin_object()
      .key("topics")
      .value(report.topics)
      .key("total")
      .value(report.partitions)
      .key("offline")
      .value(report.offline)
      .key("missing_replicas")
      .value(report.missing_replicas)
      .key("reassigning")
      .value(report.reassigning)
      .key("troubled")
      .begin_array();
  for (const core::Report::Partition& partition : report.troubled) {
    json.begin_object()
        .key("topic")
        .value(partition.topic)
        .key("index")
        .value(partition.index.value)
        .key("leader")
        .value(partition.leader.value)
        .key("in_sync")
        .value(partition.in_sync)
        .key("replicas")
        .value(partition.replicas)
        .end_object();
  }
  json.end_array().end_object();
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

std::string status_json(const Status& status) {
  const core::Report& report = *status.report;
  Json json;
  json.begin_object()
      .key("node")
      .value(report.node.value)
      .key("cluster_id")
      .value(report.cluster_id)
      .key("version")
      .value(status.version)
      .key("state")
      .value(report.state)
      .key("leader")
      .value(report.live_leader().value)
      .key("metadata_known")
      .value(report.knows_metadata())
      .key("shows_topics")
      .value(status.shows_topics)
      .key("epoch")
      .value(report.epoch.value)
      .key("uptime_ms")
      .value((report.at.mono - report.started) / ms_to_ns(1))
      .key("session_ms")
      .value(status.session_ms);
  add_problems(status, json);
  add_voters(status, json);
  add_leader_changes(report, json);
  add_brokers(report, json);
  add_partitions(report, json);
  add_moves_and_rules(status, json);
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
  json.end_array().end_object();
  return json.text();
}

}  // namespace hayward::tools
