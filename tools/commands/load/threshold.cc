// See threshold.h.
#include "tools/commands/load/threshold.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "engine/base/counted.h"

namespace hayward::tools {
namespace {

enum class Kind : std::uint8_t { time, number };
struct Metric {
  std::string_view name;
  Kind kind;
  double (*of)(const PhaseResult&);
  bool only_of_kill = false;
};
template <int hundredths_of_percent>
double percentile(const PhaseResult& r) {
  return static_cast<double>(r.latency.percentile_ns(hundredths_of_percent / 100.0));
}
constexpr std::string_view false_fences_metric = "false_fences";  // of the whole run
constexpr Metric metrics[] = {
    {"p99.99", Kind::time, percentile<9999>},
    {"p99.9", Kind::time, percentile<9990>},
    {"p99", Kind::time, percentile<9900>},
    {"p90", Kind::time, percentile<9000>},
    {"p50", Kind::time, percentile<5000>},
    {"max", Kind::time, [](const PhaseResult& r) { return static_cast<double>(r.latency.max_ns()); }},
    {"mean", Kind::time, [](const PhaseResult& r) { return r.latency.mean_ns(); }},
    {"errors", Kind::number, [](const PhaseResult& r) { return static_cast<double>(r.error_count()); }},
    {"unanswered", Kind::number, [](const PhaseResult& r) { return static_cast<double>(r.unanswered); }},
    {"ok", Kind::number, [](const PhaseResult& r) { return static_cast<double>(r.ok); }},
    {"sent", Kind::number, [](const PhaseResult& r) { return static_cast<double>(r.sent); }},
    {"rate", Kind::number, [](const PhaseResult& r) { return r.rate_per_s(); }},
    {"outage", Kind::time, [](const PhaseResult& r) { return static_cast<double>(r.outage_ns()); }, true},
    {"leaderless", Kind::number, [](const PhaseResult& r) { return r.detail("leaderless"); }, true},
    {false_fences_metric, Kind::number, nullptr},
};

const Metric* metric_at_end_of(std::string_view text) {
  for (const Metric& metric : metrics) {
    if (!text.ends_with(metric.name)) continue;
    const std::size_t before = text.size() - metric.name.size();
    if (before == 0 || (before > 1 && text[before - 1] == '.')) return &metric;
  }
  return nullptr;
}

// Nanoseconds per unit; 0 for an unknown unit.
double unit_ns(std::string_view unit) {
  if (unit == "us") return 1e3;
  if (unit == "ms") return 1e6;
  return unit == "s" ? 1e9 : 0;
}

std::string value_text(Kind kind, double value) {
  return kind == Kind::time ? fmt::format("{:.3f} ms", value / 1e6)
                            : fmt::format("{:.10g}", std::round(value * 100) / 100);
}

bool applies_to(const Threshold& threshold, const PhaseResult& result) {
  return threshold.phase.empty() || threshold.phase == result.name;
}

// An error comes faster than a result, so a run without any success could meet each threshold on a time.
void add_unnamed_failures(const std::vector<Threshold>& thresholds, const PhaseResult& result,
                          std::vector<std::string>& lines) {
  const auto add = [&](std::string_view metric, std::uint64_t count, const char* noun) {
    const auto names = [&](const Threshold& each) { return each.metric == metric && applies_to(each, result); };
    if (count == 0 || std::ranges::any_of(thresholds, names)) return;
    lines.push_back(fmt::format("{0} had {1}; to allow some, add --fail-if '{0}.{2}>N'", result.name,
                                counted(count, noun), metric));
  };
  add("errors", result.error_count(), "error");
  add("unanswered", result.failures() - result.error_count(), "unanswered request");
}

}  // namespace

std::expected<Threshold, std::string> parse_threshold(std::string_view text, const std::set<std::string>& phases) {
  const auto refuse = [&](std::string_view why) {
    return std::unexpected(
        fmt::format("\"{}\": {}; the form is [PHASE.]METRIC>VALUE or <VALUE, such as p99.9>5ms, steady.errors>0 "
                    "or steady.rate<9900",
                    text, why));
  };
  const std::size_t at = text.find_first_of("<>");
  if (at == std::string_view::npos) return refuse("expected > or <");
  const Metric* metric = metric_at_end_of(text.substr(0, at));
  if (metric == nullptr) {
    return refuse(
        "unknown metric (expected p50 p90 p99 p99.9 p99.99 max mean errors unanswered ok sent rate outage leaderless "
        "false_fences)");
  }
  Threshold result{
      .text = std::string(text), .phase = {}, .metric = std::string(metric->name), .above = text[at] == '>'};
  if (at > metric->name.size()) result.phase = text.substr(0, at - metric->name.size() - 1);
  if (metric->only_of_kill && result.phase.empty()) result.phase = "kill";
  if (metric->only_of_kill && result.phase != "kill") return refuse("only the phase kill has this metric");
  if (metric->name == false_fences_metric && !result.phase.empty())
    return refuse("this metric belongs to the whole run, not to a phase");
  if (!result.phase.empty() && !phases.contains(result.phase))
    return refuse(fmt::format("this run has no phase {}, but only {}", result.phase, fmt::join(phases, ", ")));
  const std::string_view value = text.substr(at + 1);
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), result.limit);
  if (error != std::errc{} || !std::isfinite(result.limit) || result.limit < 0)
    return refuse("expected a number from 0 on");
  if (!result.above && result.limit == 0) return refuse("no metric is ever below 0");
  const std::string_view unit(end, static_cast<std::size_t>(value.data() + value.size() - end));
  if (metric->kind == Kind::number && !unit.empty()) return refuse("this metric has no unit");
  if (metric->kind == Kind::time) {
    if (unit_ns(unit) == 0) return refuse("expected a unit: us, ms or s");
    result.limit *= unit_ns(unit);
  }
  return result;
}

std::vector<std::string> describe_missed_thresholds(const std::vector<Threshold>& thresholds,
                                                    const std::vector<PhaseResult>& results,
                                                    std::optional<std::uint64_t> false_fences) {
  std::vector<std::string> lines;
  for (const Threshold& threshold : thresholds) {
    const auto misses = [&](double value) {
      return threshold.above ? value > threshold.limit : value < threshold.limit;
    };
    if (threshold.metric == false_fences_metric) {
      if (!false_fences) lines.push_back(threshold.text + ": the fences could not be counted");
      else if (misses(static_cast<double>(*false_fences)))
        lines.push_back(fmt::format("{}: {} is {}", threshold.text, threshold.metric, *false_fences));
      continue;
    }
    const Metric* metric = metric_at_end_of(threshold.metric);
    bool seen = false;
    for (const PhaseResult& result : results) {
      if (!applies_to(threshold, result)) continue;
      if (metric->kind == Kind::time && !metric->only_of_kill && result.latency.count() == 0) continue;
      seen = true;
      const double value = metric->of(result);
      if (misses(value)) {
        lines.push_back(fmt::format("{}: {}'s {} is {}", threshold.text, result.name, threshold.metric,
                                    value_text(metric->kind, value)));
      }
    }
    if (seen) continue;
    lines.push_back(threshold.text + (threshold.phase.empty()
                                          ? ": no phase has measured this"
                                          : ": phase " + threshold.phase + " did not run, or measured nothing"));
  }
  for (const PhaseResult& result : results) add_unnamed_failures(thresholds, result, lines);
  return lines;
}

}  // namespace hayward::tools
