// The part of `hayward status` about moves of replicas, marks, throttles, and the rules for topics.
#include <fmt/format.h>

#include <vector>

#include "engine/base/counted.h"
#include "engine/core/marks.h"
#include "tools/commands/status/print.h"
#include "tools/server/monitor/topics/phrases.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::status {
namespace {

// Only the first line has the heading.
std::string section(std::string_view heading, const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += terminal::format("{:<10} {}\n", text.empty() ? heading : "", line);
  return text;
}

std::vector<std::string> move_lines(const Values& s) {
  if (s.moving_count <= 0) return {};
  std::vector<std::string> lines = {counted(s.moving_count, "partition")};
  for (const auto& move : s.moves) {
    std::string line = fmt::format("{}-{}", move.topic, move.partition_index.value);
    if (!move.removing_replicas.empty()) line += " from " + broker_names(move.removing_replicas);
    if (!move.adding_replicas.empty()) line += " to " + broker_names(move.adding_replicas);
    lines.push_back(std::move(line));
  }
  if (!s.moves.empty() && std::ssize(s.moves) < s.moving_count)
    lines.push_back("and " + counted(s.moving_count - std::ssize(s.moves), "other"));
  return lines;
}

std::vector<std::string> mark_lines(const Values& s) {
  std::vector<std::string> lines;
  for (const auto& broker : s.marked_brokers) {
    const std::string name = fmt::format("broker {}{}", broker.id.value, broker.registered ? "" : " (not registered)");
    if (broker.draining)
      lines.push_back(fmt::format("{} is draining, and has {}", name, counted(broker.replica_count, "replica")));
    if (broker.demoted)
      lines.push_back(fmt::format("{} is demoted, and leads {}", name, counted(broker.leader_count, "partition")));
  }
  if (s.has_moving_mark)
    lines.push_back(fmt::format("{}: `hayward replicas` is at work, or was interrupted", core::moving_mark));
  return lines;
}

std::vector<std::string> throttle_lines(const Values& s) {
  constexpr std::string_view advice = " partitions that are not moving; `hayward replicas status` shows them";
  if (s.forgotten_throttle_count <= 0) return {};
  std::vector<std::string> lines = {counted(s.forgotten_throttle_count, "topic throttles", "topics throttle") +
                                    std::string(advice)};
  if (!s.throttled_topics.empty()) {
    lines.push_back(enumeration({s.throttled_topics.begin(), s.throttled_topics.end()},
                                static_cast<std::size_t>(s.forgotten_throttle_count)));
  }
  return lines;
}

const RuleCount* count_of(const Report& report, const Values::TopicRule& rule) {
  const auto count = report.rule_counts.find(rule.name);
  return rule.can_be_counted && count != report.rule_counts.end() ? &count->second : nullptr;
}

std::vector<std::string> rule_lines(const Report& report) {
  std::vector<std::string> lines;
  for (const auto& rule : report.values.topic_rules) {
    std::string line =
        fmt::format("{}{}={} ({})", rule.problem.empty() ? "" : "WARNING: ", rule.name, rule.value, rule.source);
    if (const RuleCount* count = count_of(report, rule)) {
      line += fmt::format(" matches {} of {}{}{}", count->matched, counted(count->checked, "topic"),
                          count->checked < report.values.topic_count ? " (the others were not checked)" : "",
                          rule.problem.empty() ? "" : ", and");
    }
    lines.push_back(rule.problem.empty() ? line : fmt::format("{} {}", line, rule.problem));
  }
  return lines;
}

// Brokers hide the value of a config that they do not know. Before Kafka 4.0, the tool reads all cluster-wide configs
// in order to write them back, and gives up at a hidden one.
std::vector<std::string> old_tool_lines(const Values& s) {
  if (s.own_cluster_configs.empty()) return {};
  return {
      "while cluster-wide configs hayward.* exist, kafka-configs 3.9 and older cannot change other cluster-wide "
      "configs",
      "(\"All sensitive broker config entries must be specified\"); use kafka-configs 4.0 or newer"};
}

}  // namespace

std::string moves_and_rules_text(const Report& report) {
  const Values& s = report.values;
  return section("moving:", move_lines(s)) + section("marks:", mark_lines(s)) +
         section("throttles:", throttle_lines(s)) + section("rules:", rule_lines(report)) +
         section("note:", old_tool_lines(s));
}

void add_moves_and_rules_keys(Json& json, const Report& report) {
  const Values& values = report.values;
  json.key("moves").begin_object().key("moving").value(values.moving_count).key("partitions").begin_array();
  for (const auto& move : values.moves) {
    json.begin_object().key("topic").value(move.topic).key("index").value(move.partition_index.value);
    json.key("adding").array(move.adding_replicas);
    json.key("removing").array(move.removing_replicas);
    json.end_object();
  }
  json.end_array().key("marked_brokers").begin_array();
  for (const auto& broker : values.marked_brokers) {
    json.begin_object().key("id").value(broker.id.value).key("draining").value(broker.draining);
    json.key("demoted").value(broker.demoted).key("registered").value(broker.registered);
    json.key("replicas").value(broker.replica_count).key("leaders").value(broker.leader_count).end_object();
  }
  json.end_array().key("moving_mark").value(values.has_moving_mark);
  json.key("forgotten_throttles")
      .value(values.forgotten_throttle_count)
      .key("throttled_topics")
      .array(values.throttled_topics);
  json.end_object().key("topic_rules").begin_array();
  for (const auto& rule : values.topic_rules) {
    json.begin_object().key("name").value(rule.name).key("value").value(rule.value);
    json.key("source").value(rule.source).key("problem").value(rule.problem);
    if (const RuleCount* count = count_of(report, rule))
      json.key("matched_topics").value(count->matched).key("checked_topics").value(count->checked);
    json.end_object();
  }
  json.end_array().key("own_cluster_configs").array(values.own_cluster_configs);
}

}  // namespace hayward::tools::status
