// See comparison.h.
#include "tools/commands/load/comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <simdjson.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "engine/base/counted.h"
#include "engine/base/json.h"
#include "tools/commands/load/phase.h"
#include "tools/server/process/printable.h"

namespace hayward::tools {
namespace {

// The earlier report comes from a file, so each value can be missing.
using Reported = simdjson::simdjson_result<simdjson::dom::element>;

struct RatioColumn {
  const char* name;
  const char* json_name;  // in latency_us; null for the rate
  double least_samples;   // a ratio of fewer samples is chance
};
constexpr std::array<RatioColumn, 5> ratio_columns = {
    {{"rate", nullptr, 10}, {"p50", "p50", 10}, {"p99", "p99", 100}, {"p99.9", "p99_9", 1000}, {"max", "max", 1000}}};

double number_in(Reported value) {
  double number = 0;
  return value.get(number) == simdjson::SUCCESS ? number : 0;
}

std::string text_in(Reported value) {
  std::string_view text;
  return std::string(value.get(text) == simdjson::SUCCESS ? text : "");
}

std::vector<Reported> items_in(Reported value) {
  std::vector<Reported> items;
  if (simdjson::dom::array array; value.get(array) == simdjson::SUCCESS) {
    for (const simdjson::dom::element item : array) items.emplace_back(simdjson::dom::element(item));
  }
  return items;
}

std::string ratio_of_times(double ours, double theirs) {
  const double times = std::max(ours, theirs) / std::min(ours, theirs);
  if (ours <= 0 || theirs <= 0 || !(times < 1e15)) return {};
  if (times < 1.05) return "about the same";
  const std::string factor =
      times < 9.95 ? fmt::format("{:.1f}", times) : fmt::format("{}", fmt::group_digits(std::llround(times)));
  return factor + (ours < theirs ? " times faster" : " times slower");
}

// An error can come faster than a result, and the outage of a partition without a leader has not ended.
bool did_its_work(Reported phase) {
  simdjson::dom::object errors;
  return phase["errors"].get(errors) == simdjson::SUCCESS && errors.size() == 0 &&
         number_in(phase["unanswered"]) == 0 && number_in(phase["details"]["leaderless"]) == 0;
}

// The heartbeats beside other work have no rate to reach. Their latency shows how much that work disturbs them.
bool is_saturated(Reported run, Reported phase) {
  const std::string name = text_in(phase["name"]);
  const double offered_per_s = number_in(phase["offered_per_s"]);
  if (offered_per_s <= 0 || (name != "steady" && !name.starts_with(sweep_prefix))) return false;
  return number_in(phase["unanswered"]) > 0 ||
         !is_sustained(offered_per_s, number_in(phase["rate_per_s"]), number_in(run["brokers"]),
                       number_in(phase["latency_us"]["p50"]) / 1e6);
}

LoadComparison::Ratios ratios_of(Reported ours, Reported theirs) {
  LoadComparison::Ratios ratios{.phase = text_in(ours["name"])};
  const bool is_kill = ratios.phase == "kill";
  if (!did_its_work(ours) || !did_its_work(theirs)) return ratios;
  const auto time_of = [is_kill](Reported phase, const RatioColumn& column) -> double {
    if (number_in(phase["sent"]) < column.least_samples) return 0;
    if (column.json_name != nullptr)
      return number_in((is_kill ? phase["since_kill"] : phase)["latency_us"][column.json_name]);
    const double rate = number_in(phase["rate_per_s"]);
    return is_kill || number_in(phase["offered_per_s"]) > 0 || rate <= 0 ? 0 : 1 / rate;
  };
  for (std::size_t i = 0; i < ratio_columns.size(); ++i)
    ratios.columns[i] = ratio_of_times(time_of(ours, ratio_columns[i]), time_of(theirs, ratio_columns[i]));
  ratios.outage = ratio_of_times(number_in(ours["details"]["outage_ms"]), number_in(theirs["details"]["outage_ms"]));
  return ratios;
}

std::vector<std::string> troubles_of(Reported run) {
  std::vector<std::string> troubles;
  if (run["problem"].is_string()) troubles.push_back(text_in(run["problem"]));
  for (const Reported& line : items_in(run["missed"])) troubles.push_back(text_in(line));
  if (std::uint64_t failed = 0; run["failures"].get(failed) == simdjson::SUCCESS && failed > 0)
    troubles.push_back(counted(failed, "request") + " failed");
  for (const Reported& line : items_in(run["verdict"]["warnings"])) troubles.push_back(text_in(line));
  return troubles;
}

// The values of the flags that change the work, by the names of the flags.
std::map<std::string, std::string> flags_of(Reported run) {
  std::map<std::string, std::string> flags;
  const auto add = [&](std::string_view key, Reported value) {
    std::string flag = "--" + std::string(key);
    std::ranges::replace(flag, '_', '-');
    if (value.is_number()) flags[flag] = fmt::format("{:.10g}", number_in(value));
    else if (bool on = false; value.get(on) == simdjson::SUCCESS) flags[flag] = on ? "true" : "false";
  };
  add("brokers", run["brokers"]);
  add("threads", run["threads"]);
  for (const Reported& phase : items_in(run["phases"])) {
    const std::string name = text_in(phase["name"]);
    if (name.contains('/')) continue;
    std::string& list = flags["--phases"];
    list += (list.empty() ? "" : ",") + name;
  }
  if (simdjson::dom::object settings; run["settings"].get(settings) == simdjson::SUCCESS) {
    for (const auto [key, value] : settings) add(key, simdjson::dom::element(value));
  }
  return flags;
}

void note_different_work(LoadComparison& comparison, const std::string& what, const std::string& ours,
                         const std::string& theirs) {
  comparison.doubts.push_back(fmt::format("The runs did different work: {} was {} for {}, and {} for {}", what, ours,
                                          comparison.names[0], theirs, comparison.names[1]));
}

// The topics of an earlier load add to the work of a kill, although the flags are the same. A smaller difference comes
// from the random placement of replicas.
void compare_led_partitions(LoadComparison& comparison, Reported ours, Reported theirs) {
  const double here = number_in(ours["details"]["led"]), there = number_in(theirs["details"]["led"]);
  if (std::max(here, there) <= 1.5 * std::min(here, there) + 20) return;
  note_different_work(comparison, "the number of partitions that lost the leader", fmt::format("{}", here),
                      fmt::format("{}", there));
}

}  // namespace

LoadComparison compare_reports(const std::string& json, const std::string& earlier_json,
                               const std::string& earlier_name) {
  simdjson::dom::parser our_parser, their_parser;
  const Reported ours = our_parser.parse(json), theirs = their_parser.parse(earlier_json);
  LoadComparison comparison;
  auto& names = comparison.names;
  names = {text_in(ours["name"]), earlier_name};
  if (names[1].empty()) names[1] = text_in(theirs["name"]);
  if (names[0] == names[1]) names = {names[0] + " (this run)", names[1] + " (earlier run)"};

  for (const std::string& trouble : troubles_of(theirs)) comparison.doubts.push_back(names[1] + ": " + trouble);
  comparison.earlier_sweep = text_in(theirs["sweep"]["summary"]);
  const auto their_flags = flags_of(theirs);
  for (const auto& [flag, value] : flags_of(ours)) {
    const auto other = their_flags.find(flag);
    if (other != their_flags.end() && other->second != value)
      note_different_work(comparison, flag, value, other->second);
  }
  std::vector<Reported> unpaired = items_in(theirs["phases"]);
  for (const Reported& phase : items_in(ours["phases"])) {
    const std::string name = text_in(phase["name"]);
    const auto other = std::ranges::find(unpaired, name, [](Reported each) { return text_in(each["name"]); });
    if (other == unpaired.end()) {
      comparison.phases.push_back({.phase = name});
      continue;
    }
    std::string saturated = is_saturated(ours, phase) ? names[0] : "";
    if (is_saturated(theirs, *other)) saturated += (saturated.empty() ? "" : " and ") + names[1];
    if (saturated.empty()) comparison.phases.push_back(ratios_of(phase, *other));
    else comparison.phases.push_back({.phase = name, .saturated = std::move(saturated)});
    compare_led_partitions(comparison, phase, *other);
    unpaired.erase(other);
  }
  return comparison;
}

std::string comparison_text(const LoadComparison& comparison) {
  std::string lines;
  for (const LoadComparison::Ratios& ratios : comparison.phases) {
    std::vector<std::string> parts;
    if (!ratios.outage.empty()) parts.push_back("outage " + ratios.outage);
    for (std::size_t i = 0; i < ratio_columns.size(); ++i) {
      if (!ratios.columns[i].empty()) parts.push_back(fmt::format("{} {}", ratio_columns[i].name, ratios.columns[i]));
    }
    if (!ratios.saturated.empty())
      parts = {"no ratio, because " + printable(ratios.saturated) + " did not sustain this rate"};
    if (!parts.empty()) lines += fmt::format("    {}: {}\n", ratios.phase, fmt::join(parts, ", "));
  }
  if (lines.empty()) lines = "    No phase has a ratio. It needs enough requests in both runs, and no failure.\n";
  if (!comparison.earlier_sweep.empty())
    lines += fmt::format("    {}: {}.\n", printable(comparison.names[1]), printable(comparison.earlier_sweep));
  for (const std::string& doubt : comparison.doubts) lines += "    Compare with care: " + printable(doubt) + '\n';
  return fmt::format("\n{}, compared with {}:\n{}", printable(comparison.names[0]), printable(comparison.names[1]),
                     lines);
}

std::string comparison_json(const LoadComparison& comparison) {
  Json json;
  json.begin_object();
  json.key("names").array(comparison.names);
  json.key("doubts").array(comparison.doubts);
  json.key("phases").begin_array();
  for (const LoadComparison::Ratios& ratios : comparison.phases) {
    json.begin_object().key("outage").value(ratios.outage);
    json.key("columns").array(ratios.columns);
    json.end_object();
  }
  return json.end_array().end_object().text();
}

std::string saturated_phases_json(const std::string& json) {
  simdjson::dom::parser parser;
  const Reported run = parser.parse(json);
  Json flags;
  flags.begin_array();
  for (const Reported& phase : items_in(run["phases"])) flags.value(is_saturated(run, phase));
  return flags.end_array().text();
}

}  // namespace hayward::tools
