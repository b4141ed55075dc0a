// See print.h.
#include "tools/commands/status/print.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ctime>
#include <map>

#include "engine/base/address_of.h"
#include "engine/base/counted.h"
#include "engine/core/broker_alias.h"
#include "engine/core/metadata_version_text.h"
#include "tools/lib/base/columns.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/monitor/status_json.h"
#include "tools/server/monitor/topics/phrases.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::status {
namespace {

using terminal::or_unknown;

constexpr std::string_view names_need_right = "their names need the right DESCRIBE on the topics";

std::string ago(std::int64_t ms) { return ms < 0 ? "unknown" : duration_text(ms) + " ago"; }

constexpr std::size_t value_column = 11;

std::string list_lines(const std::string& line) { return terminal::wrap(line, value_column + 2, ", ") + "\n"; }

std::string node_lines(const Report& report) {
  const core::Report& s = report.values;
  const std::string program =
      report.is_java() ? "Java's controller" : fmt::format("Hayward {}, up {}", s.version, duration_text(s.uptime_ms));
  std::string text = terminal::format("node {} of cluster {}, {}\n", or_unknown(s.node_id.value),
                                      s.cluster_id.empty() ? std::string_view("unknown") : s.cluster_id, program);
  return text + list_lines(terminal::format("role:      {}, at {}", role_text(s), report.address));
}

// These lines come early, because a watch cuts off what does not fit into the window.
std::string problem_lines(const Judgement& found) {
  std::string text;
  for (const Problem& problem : found.problems)
    text += terminal::format("{}   {}\n", problem.severe ? "PROBLEM:" : "WARNING:", problem.text);
  return text;
}

std::string quorum_lines(const Report& report) {
  const core::Report& s = report.values;
  const char* nobody =
      report.is_java() ? "leader unknown" : "no leader";  // Java's standby does not describe the quorum
  const std::string leader = s.leader_id == no_node ? nobody : fmt::format("leader {}", s.leader_id.value);
  std::string text = fmt::format("quorum:    {}, epoch {}\n", leader, or_unknown(s.epoch.value));
  for (const auto& v : s.voters) {
    // A static quorum does not know the directories of its voters.
    const std::string directory = v.directory_id == DirectoryId{} ? "" : ", directory " + v.directory_id.to_string();
    text += list_lines(terminal::format("           voter {} at {}, log end {}{}{}", v.id.value, address_of(v),
                                        or_unknown(v.log_end_offset.value), directory,
                                        v.last_fetch_age_ms < 0 ? "" : ", fetched " + ago(v.last_fetch_age_ms)));
  }
  for (const auto& o : s.observers) {
    const NodeId owner = core::node_with_alias(o.id);
    const bool is_alias = std::ranges::any_of(s.voters, [&](const auto& v) { return v.id == owner; }) &&
                          std::ranges::none_of(s.brokers, [&](const auto& b) { return b.id == o.id; });
    text += fmt::format("           observer {}{}, log end {}, fetched {}\n", o.id.value,
                        is_alias ? fmt::format(" (broker {})", owner.value) : "", or_unknown(o.log_end_offset.value),
                        ago(o.last_fetch_age_ms));
  }
  return text;
}

std::string log_lines(const Report& report) {
  const core::Report& s = report.values;
  const std::string end = or_unknown(s.log_end_offset.value), committed = or_unknown(s.high_watermark.value);
  if (report.is_java()) return fmt::format("log:       end {}, committed {}\n", end, committed);
  std::string text = fmt::format("log:       {} to {}, flushed {}, committed {}\n", s.log_start_offset.value, end,
                                 or_unknown(s.flushed_offset.value), committed);
  for (const auto& snapshot : s.snapshots) {
    text += fmt::format("           snapshot {}-{}, {}\n", snapshot.end_offset.value, snapshot.epoch.value,
                        counted(snapshot.size, "byte"));
  }
  return text;
}

std::string feature_line(const Report& report) {
  std::string text;
  for (const auto& [feature, level] : report.features) {
    const bool has_name = feature == core::metadata_version_feature;
    text += terminal::format("{}{}={}", text.empty() ? "" : ", ", feature,
                             has_name ? core::metadata_version_text(level) : std::to_string(level));
  }
  return text.empty() ? "" : list_lines("features:  " + text);
}

std::string offline_remedy(const core::Report& s) {
  const auto line = [](const char* action, const Array<NodeId>& brokers, const char* disks) {
    return brokers.empty() ? ""
                           : fmt::format("           first {} {} with the {}\n", action,
                                         broker_names(std::vector(brokers.begin(), brokers.end())), disks);
  };
  return line("start", s.missing_brokers, "old disks") + line("restart", s.brokers_without_disk, "missing disks") +
         "           as a last resort, `hayward replicas elect --bootstrap-server BROKER` elects the most complete "
         "replicas, and can lose "
         "records\n";
}

std::string offline_lines(const Report& report, const ControllerAccess& access) {
  const core::Report& s = report.values;
  if (s.offline_count == 0) return {};
  std::string text = terminal::format("offline:   {} of {}; {}\n", s.offline_count,
                                      counted(s.partition_count, "partition"), offline_advice(report, access));
  for (const auto& partition : s.offline_partitions) text += terminal::format("           {}\n", partition);
  if (!s.offline_partitions.empty() && std::ssize(s.offline_partitions) < s.offline_count)
    text += fmt::format("           and {}\n", counted(s.offline_count - std::ssize(s.offline_partitions), "other"));
  return text + offline_remedy(s);
}

std::string topic_names(const Array<std::string_view>& topics) {
  return topics.empty() ? "" : list_lines(terminal::format("           topics: {}", fmt::join(topics, ", ")));
}

std::string min_isr_lines(const core::Report& s, const ControllerAccess& access) {
  std::string text;
  const auto add = [&](std::int64_t count, const std::string& what) {
    text += terminal::format("{:<10} {} of {} {}\n", text.empty() ? "min ISR:" : "", count,
                             counted(s.partition_count, "partition"), what);
  };
  if (s.below_min_isr_count > 0) {
    const auto& topics = s.topics_below_min_isr;
    add(s.below_min_isr_count, "below it; " + (topics.empty() ? std::string(names_need_right)
                                                              : access.advise("explain", std::string(topics[0])) +
                                                                    " says which brokers to start"));
    text += topic_names(topics);
  }
  if (s.at_min_isr_count > 0) {
    add(s.at_min_isr_count, "exactly at it");
    text += topic_names(s.topics_at_min_isr);
  }
  return text;
}

std::string broker_lines(const core::Report& s) {
  if (s.brokers.empty()) return {};
  terminal::TableRows rows = {{"id", "state", "epoch", "last heartbeat", "leads", "metadata offset", "address"}};
  std::string cordons;
  for (const auto& b : s.brokers) {
    rows.push_back({std::to_string(b.id.value), std::string(state_text(b, s.session_ms)), std::to_string(b.epoch.value),
                    ago(b.lease_age_ms), fmt::format("{} of {}", b.leader_count, counted(b.replica_count, "replica")),
                    or_unknown(b.metadata_offset.value), b.port == 0 ? "no listener" : address_of(b)});
    if (b.cordoned_count > 0)
      cordons += fmt::format("           broker {} has {} of {} cordoned\n", b.id.value, b.cordoned_count,
                             counted(b.directory_count, "directory", "directories"));
  }
  return terminal::table(std::move(rows), "><><<>", value_column) + cordons;
}

std::string crash_lines(const core::Report& report, bool java_leads) {
  if (report.crash_detection.empty()) return "";
  const std::string mode(report.crash_detection);
  const std::string state = mode == "refused" ? "on" : mode == "off" ? "off" : "in mode " + mode;
  std::string text = terminal::format("crashes:   fast detection is {}{}\n", state,
                                      java_leads ? " while Java's controller leads" : "");
  struct Unwatched {
    std::vector<NodeId> ids;
    std::vector<std::string_view> addresses;
  };
  std::map<std::pair<std::int8_t, bool>, Unwatched> by_reason;
  for (const auto& broker : report.unwatched_brokers) {
    Unwatched& group = by_reason[{broker.missing_proof, broker.tried_address.empty()}];
    group.ids.push_back(broker.id);
    group.addresses.push_back(broker.tried_address);
  }
  for (auto& [reason, group] : by_reason) {
    auto& [ids, addresses] = group;
    if (std::ranges::count(addresses, addresses[0]) == std::ssize(addresses)) addresses.resize(1);
    text += list_lines(
        terminal::format("           {} {} {}", broker_names(ids, ids.size()), ids.size() == 1 ? "is" : "are",
                         unwatched_text(ids.size(), fmt::to_string(fmt::join(addresses, ", ")), reason.first)));
  }
  return text;
}

std::string metadata_lines(const Report& report, const ControllerAccess& access) {
  if (!report.why_no_metadata.empty()) {
    return terminal::format("metadata:  not known{}: {}\n", report.is_java() ? "" : " yet", report.why_no_metadata);
  }
  const core::Report& s = report.values;
  const std::string_view stale = is_stale(s) ? " (stale)" : "";
  std::string text = fmt::format("metadata:  version {}, {}, {}{}\n", core::metadata_version_text(s.metadata_version),
                                 counted(s.topic_count, "topic"), counted(s.partition_count, "partition"), stale);
  text += offline_lines(report, access) + min_isr_lines(s, access) + moves_and_rules_text(s) +
          fmt::format("brokers:   {}{}\n", s.brokers.size(), stale);
  return text + broker_lines(s) + crash_lines(s, report.java_leads);
}

void add_quorum(Json& json, const core::Report& s) {
  json.key("quorum").begin_object().key("leader").value(s.leader_id.value).key("epoch").value(s.epoch.value);
  json.key("voters").begin_array();
  for (const auto& v : s.voters) {
    json.begin_object().key("id").value(v.id.value).key("directory_id").value(v.directory_id.to_string());
    json.key("host").value(v.host).key("port").value(v.port).key("log_end").value(v.log_end_offset.value);
    json.key("last_fetch_age_ms").value(v.last_fetch_age_ms).end_object();
  }
  json.end_array().key("observers").begin_array();
  for (const auto& o : s.observers) {
    json.begin_object().key("id").value(o.id.value).key("log_end").value(o.log_end_offset.value);
    json.key("last_fetch_age_ms").value(o.last_fetch_age_ms).end_object();
  }
  json.end_array().end_object();
}

void add_log(Json& json, const core::Report& s) {
  json.key("log").begin_object().key("start").value(s.log_start_offset.value).key("end").value(s.log_end_offset.value);
  json.key("flushed").value(s.flushed_offset.value).key("high_watermark").value(s.high_watermark.value);
  json.key("snapshots").begin_array();
  for (const auto& snapshot : s.snapshots) {
    json.begin_object().key("end").value(snapshot.end_offset.value).key("epoch").value(snapshot.epoch.value);
    json.key("bytes").value(snapshot.size).end_object();
  }
  json.end_array().end_object();
}

void add_metadata(Json& json, const Report& report) {
  const core::Report& s = report.values;
  json.key("metadata").begin_object().key("version").value(s.metadata_version);
  json.key("version_name").value(core::metadata_version_text(s.metadata_version)).key("topics").value(s.topic_count);
  json.key("partitions").value(s.partition_count).key("known").value(report.why_no_metadata.empty());
  json.key("offline").value(s.offline_count).key("offline_partitions").array(s.offline_partitions);
  json.end_object();
}

}  // namespace

std::string offline_advice(const Report& report, const ControllerAccess& access) {
  const auto& named = report.values.offline_partitions;
  if (named.empty()) return std::string(names_need_right);
  return access.advise("explain", std::string(named[0])) + " says why";
}

std::string as_text(const Report& report, const ControllerAccess& access) {
  const Judgement found = judge(report);
  std::string text = fmt::format("{}: {}\n", found.verdict, found.reason) + problem_lines(found) + node_lines(report) +
                     quorum_lines(report) + log_lines(report) + feature_line(report) + metadata_lines(report, access);
  for (const auto& certificate : report.certificates) {
    text += terminal::format("certificate: {}, {}\n", certificate.subject,
                             key_store::expiry_text(certificate.expires_s, std::time(nullptr)));
  }
  return text;
}

void add_keys(Json& json, const Report& report) {
  const core::Report& s = report.values;
  const Judgement found = judge(report);
  add_status(json, s, found.problems, is_stale(s));
  add_problems(json, "all_problems", found.problems);
  json.key("verdict").value(found.verdict).key("cluster").value(s.cluster_id).key("active").value(s.is_active);
  json.key("implementation").value(json_name(report.implementation)).key("address").value(report.address);
  add_quorum(json, s);
  add_log(json, s);
  json.key("features").begin_object();
  for (const auto& [feature, level] : report.features) json.key(feature).value(level);
  json.end_object();
  add_metadata(json, report);
  json.key("own_cluster_configs").array(s.own_cluster_configs);
  json.key("certificates").begin_array();
  for (const auto& certificate : report.certificates) {
    json.begin_object().key("subject").value(certificate.subject).key("expires_s").value(certificate.expires_s);
    json.end_object();
  }
  json.end_array();
}

}  // namespace hayward::tools::status
