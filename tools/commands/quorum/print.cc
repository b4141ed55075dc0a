#include "tools/commands/quorum/print.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "engine/base/json.h"
#include "tools/lib/base/columns.h"
#include "tools/lib/base/time_text.h"
#include "tools/server/monitor/topics/phrases.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

constexpr std::size_t label_width = 11;

std::string labelled(std::string_view label, const std::string& text, std::string_view separator = " ") {
  return terminal::wrap(fmt::format("{:<{}}{}", label, label_width, printable(text)), label_width, separator) + "\n";
}

std::string time_text(std::int64_t ms) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S}.{:03} UTC", fmt::gmtime(static_cast<std::time_t>(ms / 1000)), ms % 1000);
}

std::string ago_text(const std::optional<std::int64_t>& ms) { return ms ? duration_text(*ms) + " ago" : "never"; }

std::string or_dash(const std::string& text) { return text.empty() ? "-" : text; }

// Empty if the node was not asked, or has not answered.
std::string kind_text(const ReplicaView& r) {
  if (r.implementation == "hayward") return "Hayward";
  return r.implementation == "java" ? "Java" : r.implementation;
}

std::string program_text(const ReplicaView& r) { return r.program.starts_with("Hayward") ? r.program : kind_text(r); }

std::string node_text(const ReplicaView& r) {
  return fmt::format("{}{}", r.node().value, r.voter ? "" : r.alias_of != no_node ? " (broker)" : " (obs.)");
}

std::string answer_text(const ReplicaView& r) {
  return r.answers.value_or(true) ? or_dash(program_text(r)) : "no answer";
}

std::string verdict_text(const Verdict& verdict) {
  return fmt::format("{}: {}{}{}", verdict.allowed ? "yes" : "NO", verdict.reason, verdict.advice.empty() ? "" : "; ",
                     verdict.advice);
}

std::string summary(const QuorumView& view) {
  const std::size_t up = view.up_to_date(), needed = view.majority();
  std::string text = fmt::format("{} of {} up to date, {} needed: ", up, view.voters.size(), needed);
  if (up < needed) return text + "NOTHING CAN BE COMMITTED";
  if (view.spare() == 0) return text + (view.voters.size() == 1 ? "no other node can take over" : "NONE CAN FAIL");
  return text + fmt::format("{} can fail", view.spare());
}

std::string leader_lines(const QuorumView& view, const std::vector<LeaderChange>& history) {
  const ReplicaView* leader = view.find(view.leader);
  const std::string program = leader != nullptr ? kind_text(*leader) : "";
  std::string text = terminal::format("{}{} in epoch {}", view.leader.value,
                                      program.empty() ? "" : " (" + program + ")", view.epoch.value);
  if (history.empty()) return labelled("leader", text);
  const LeaderChange& now = history[0];
  text += fmt::format(", for {}, since {}", duration_text(std::max<std::int64_t>(0, view.now_ms - now.time_ms)),
                      time_text(now.time_ms));
  text = labelled("leader", now.elected_by.empty() ? text : text + "; elected by " + joined_ids(now.elected_by, ", "),
                  "; ");
  if (const std::string why = why_changed(view, history); !why.empty()) text += labelled("", why);
  for (std::size_t i = 1; i < history.size(); ++i)
    text += fmt::format("           before: {} in epoch {} from {}\n", history[i].leader.value, history[i].epoch.value,
                        time_text(history[i].time_ms));
  return text;
}

// The partitions decide whether a broker can be stopped, and this view does not have them.
bool is_known_controller(const ReplicaView& r) { return r.voter || !r.address.empty(); }

std::string node_table(const QuorumView& view) {
  terminal::TableRows rows = {{"node", "state", "behind", "fetched", "can be stopped", "program", "address"}};
  for (const auto* group : {&view.voters, &view.observers}) {
    for (const auto& r : *group) {
      const char* answer = !is_known_controller(r) ? "not checked" : may_stop(view, r).allowed ? "yes" : "NO";
      rows.push_back({node_text(r), std::string(name(r.state)), std::to_string(r.lag), ago_text(r.fetched_ago_ms),
                      answer, answer_text(r), or_dash(r.address)});
    }
  }
  return terminal::table(std::move(rows), "><><<<", 2);
}

// A long command continues after a backslash, so that it can still be pasted. A list of addresses cannot do that.
std::string broker_advice(NodeId example, const ControllerAccess& access) {
  const std::string indent(label_width, ' ');
  std::string command = printable(access.advise("quorum may-stop", std::to_string(example.value)));
  if (label_width + command.size() <= terminal::line_width)
    return labelled("", "ask for each broker, as in " + command);
  if (fmt::formatted_size("{} --controller {} \\", indent, as_shell_word(access.servers)) > terminal::line_width)
    return labelled("", "ask for each broker: repeat this command with `may-stop ID` in place of `status`");
  for (const char* flag : {" --controller ", " --command-config "}) {
    if (const std::size_t at = command.find(flag); at != std::string::npos) command.insert(at, " \\\n" + indent);
  }
  return indent + "ask for each broker, as in " + command + "\n";
}

// The reasons for the column "can be stopped". Nodes with the same reason share a line.
std::string stopping_lines(const QuorumView& view, const ControllerAccess& access) {
  std::map<std::string, std::vector<NodeId>> by_reason;
  for (const auto* group : {&view.voters, &view.observers})
    for (const auto& r : *group)
      if (is_known_controller(r)) by_reason[verdict_text(may_stop(view, r))].push_back(r.node());
  std::string text;
  for (const auto& [reason, nodes] : by_reason)
    text += labelled(text.empty() ? "stopping" : "", joined_ids(nodes, ", ") + ": " + reason);
  const auto broker = std::ranges::find_if_not(view.observers, is_known_controller);
  if (broker == view.observers.end()) return text;
  return text + broker_advice(broker->node(), access);
}

void add_replica(Json& json, const QuorumView& view, const ReplicaView& r) {
  json.begin_object().key("id").value(r.id.value).key("directory_id").value(r.directory.to_string());
  json.key("node").value(r.node().value);
  json.key("voter").value(r.voter).key("state").value(name(r.state)).key("address").value(r.address);
  json.key("program").value(r.program).key("answers").value(r.answers).key("log_end").value(r.log_end).key("lag").value(
      r.lag);
  json.key("implementation").value(r.implementation.empty() ? std::string("unknown") : r.implementation);
  json.key("fetched_ago_ms").value(r.fetched_ago_ms).key("caught_up_ago_ms").value(r.caught_up_ago_ms);
  const Verdict verdict = may_stop(view, r);
  json.key("may_stop").begin_object().key("allowed").value(verdict.allowed).key("reason").value(verdict.reason);
  json.key("advice").value(verdict.advice).key("partitions_checked").value(false).end_object().end_object();
}

void add_replicas(Json& json, const QuorumView& view) {
  json.key("voters").begin_array();
  for (const auto& v : view.voters) add_replica(json, view, v);
  json.end_array().key("observers").begin_array();
  for (const auto& o : view.observers) add_replica(json, view, o);
  json.end_array();
}

void add_head(Json& json, const QuorumView& view) {
  json.key("cluster")
      .value(view.cluster_id)
      .key("leader")
      .value(view.leader.value)
      .key("epoch")
      .value(view.epoch.value);
  json.key("high_watermark").value(view.high_watermark).key("log_end").value(view.log_end);
}

void add_history(Json& json, const std::vector<LeaderChange>& history) {
  json.key("changes").begin_array();
  for (const auto& change : history) {
    json.begin_object().key("leader").value(change.leader.value).key("epoch").value(change.epoch.value);
    json.key("offset").value(change.offset).key("time_ms").value(change.time_ms).key("quiet_ms").value(change.quiet_ms);
    json.key("elected_by").array(change.elected_by);
    json.end_object();
  }
  json.end_array();
}

}  // namespace

std::string status_text(const QuorumView& view, const std::vector<LeaderChange>& history,
                        const ControllerAccess& access) {
  std::string text = terminal::format("cluster    {}\n", view.cluster_id.empty() ? "unknown" : view.cluster_id) +
                     leader_lines(view, history);
  text += view.high_watermark < 0
              ? fmt::format("committed  nothing in this epoch yet; the leader's log ends at {}\n", view.log_end)
              : fmt::format("committed  up to {}; the leader's log ends at {}\n", view.high_watermark, view.log_end);
  text += fmt::format("voters     {}\n", summary(view));
  return text + node_table(view) + stopping_lines(view, access);
}

std::string status_json(const QuorumView& view, const std::vector<LeaderChange>& history,
                        const std::vector<std::string>& alarms) {
  Json json;
  json.begin_object();
  add_head(json, view);
  json.key("healthy")
      .value(view.healthy() && alarms.empty())
      .key("majority")
      .value(view.majority())
      .key("up_to_date")
      .value(view.up_to_date());
  json.key("spare").value(view.spare()).key("why").value(why_changed(view, history));
  json.key("alarms").array(alarms);
  add_history(json, history);
  add_replicas(json, view);
  json.end_object();
  return printable(json.text()) + "\n";
}

std::string replication_text(const QuorumView& view) {
  terminal::TableRows rows = {
      {"node", "role", "state", "directory", "log end", "behind", "fetched", "caught up", "address"}};
  for (const auto* group : {&view.voters, &view.observers}) {
    for (const auto& r : *group) {
      const char* role = r.voter ? "voter" : r.alias_of != no_node ? "broker" : "observer";
      const std::string directory = r.directory == DirectoryId{} ? "-" : r.directory.to_string();
      rows.push_back({std::to_string(r.node().value), role, std::string(name(r.state)), directory,
                      terminal::or_unknown(r.log_end), std::to_string(r.lag), ago_text(r.fetched_ago_ms),
                      ago_text(r.caught_up_ago_ms), or_dash(r.address)});
    }
  }
  return terminal::table(std::move(rows), "><<<>><<", 0);
}

std::string replication_json(const QuorumView& view) {
  Json json;
  json.begin_object();
  add_head(json, view);
  add_replicas(json, view);
  json.end_object();
  return printable(json.text()) + "\n";
}

}  // namespace hayward::tools
