// The part of `hayward status` about moves of replicas, marks, throttles, and the rules for topics.
#include <fmt/format.h>

#include <vector>

#include "engine/base/counted.h"
#include "engine/core/kafka_3.h"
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

std::vector<std::string> move_lines(const core::Report& s) {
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

std::vector<std::string> mark_lines(const core::Report& s) {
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

std::vector<std::string> throttle_lines(const core::Report& s) {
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

std::vector<std::string> rule_lines(const core::Report& s) {
  std::vector<std::string> lines;
  for (const auto& rule : s.topic_rules) {
    std::string line =
        fmt::format("{}{}={} ({})", rule.problem.empty() ? "" : "WARNING: ", rule.name, rule.value, rule.source);
    if (rule.checked_topics >= 0) {
      line += fmt::format(" matches {} of {}{}{}", rule.matched_topics, counted(rule.checked_topics, "topic"),
                          rule.checked_topics < s.topic_count ? " (the others were not checked)" : "",
                          rule.problem.empty() ? "" : ", and");
    }
    lines.push_back(rule.problem.empty() ? line : fmt::format("{} {}", line, rule.problem));
  }
  return lines;
}

// Brokers hide the value of a config that they do not know. Before Kafka 4.0, the tool reads all cluster-wide configs
// in order to write them back, and gives up at a hidden one.
std::vector<std::string> old_tool_lines(const core::Report& s) {
  if (s.own_cluster_configs.empty() || !core::is_level_of_kafka_3(s.metadata_version)) return {};
  return {
      "while cluster-wide configs hayward.* exist, kafka-configs 3.9 and older cannot change other cluster-wide "
      "configs",
      "(\"All sensitive broker config entries must be specified\"); use kafka-configs 4.0 or newer"};
}

}  // namespace

std::string moves_and_rules_text(const core::Report& s) {
  return section("moving:", move_lines(s)) + section("marks:", mark_lines(s)) +
         section("throttles:", throttle_lines(s)) + section("rules:", rule_lines(s)) +
         section("note:", old_tool_lines(s));
}

}  // namespace hayward::tools::status
