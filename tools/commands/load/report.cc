// See report.h.
#include "tools/commands/load/report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <simdjson.h>

#include <algorithm>
#include <numeric>

#include "engine/base/counted.h"
#include "engine/base/json.h"
#include "engine/host/ring/wall_clock.h"
#include "tools/commands/load/comparison.h"
#include "tools/commands/load/verdict.h"
#include "tools/server/monitor/web/pages.h"
#include "tools/server/process/printable.h"
#include "tools/server/process/quantile.h"

namespace hayward::tools {
namespace {

struct Percentile {
  double percent;
  const char* name;
  const char* json_name;
};
constexpr Percentile percentiles[] = {
    {50, "p50", "p50"}, {90, "p90", "p90"}, {99, "p99", "p99"}, {99.9, "p99.9", "p99_9"}, {99.99, "p99.99", "p99_99"},
};

double us(std::int64_t ns) { return static_cast<double>(ns) / 1000; }

// For plots: the latencies at many percentiles, with smaller steps near 100.
void add_curve(Json& json, const Histogram& latency) {
  constexpr double percents[] = {0,    10,   20,    30,    40,    50,    60,    70,     75,     80,   85,
                                 90,   92.5, 95,    96,    97,    98,    98.5,  99,     99.3,   99.5, 99.7,
                                 99.8, 99.9, 99.93, 99.95, 99.97, 99.98, 99.99, 99.995, 99.999, 100};
  json.key("curve_us").begin_array();
  for (const double percent : percents) {
    json.begin_array().value(percent).value(us(latency.percentile_ns(percent))).end_array();
  }
  json.end_array();
}

void add_timeline(Json& json, const PhaseResult& r) {
  json.key("timeline").begin_array();
  for (const LoadSecond& second : r.timeline) {
    const auto count = std::accumulate(second.latencies.begin(), second.latencies.end(), std::uint64_t{0});
    json.begin_array().value(count).value(second.errors);
    for (const double quantile : {0.5, 0.99, 1.0}) json.value(us(quantile_ns(second.latencies, quantile)));
    json.end_array();
  }
  json.end_array();
}

void add_generator(Json& json, const PhaseResult& r) {
  json.key("generator").begin_object().key("cpu_share").value(r.cpu_share());
  json.key("is_limit").value(r.generator_was_limit()).key("late_us").begin_object();
  for (const Percentile& p : percentiles) json.key(p.json_name).value(us(r.late.percentile_ns(p.percent)));
  json.key("max").value(us(r.late.max_ns())).end_object().end_object();
}

void add_latency(Json& json, const Histogram& latency) {
  json.key("latency_us").begin_object();
  for (const Percentile& p : percentiles) json.key(p.json_name).value(us(latency.percentile_ns(p.percent)));
  json.key("max").value(us(latency.max_ns())).key("mean").value(latency.mean_ns() / 1000).end_object();
  add_curve(json, latency);
}

void add_phase(Json& json, const PhaseResult& r) {
  json.begin_object().key("name").value(r.name).key("sent").value(r.sent).key("ok").value(r.ok);
  json.key("unanswered").value(r.unanswered).key("errors").begin_object();
  for (const auto& [name, count] : r.errors) json.key(name).value(count);
  json.end_object().key("seconds").value(r.seconds()).key("rate_per_s").value(r.rate_per_s());
  json.key("offered_per_s").value(r.offered_per_s);
  add_latency(json, r.latency);
  if (r.since_kill) {
    add_latency(json.key("since_kill").begin_object(), *r.since_kill);
    json.end_object();
  }
  json.key("begin_ms").value(r.begin_ns / ms_to_ns(1));
  add_timeline(json, r);
  add_generator(json, r);
  json.key("details").begin_object();
  for (const auto& [name, value] : r.details) json.key(name).value(value);
  json.end_object().end_object();
}

// The flags that change the work. The page warns if two runs differ in one of them.
void add_settings(Json& json, const LoadOptions& o) {
  json.key("settings").begin_object();
  json.key("observers").value(o.observers).key("rate").value(o.rate_per_s).key("duration").value(o.duration_s);
  json.key("heartbeat_interval").value(o.heartbeat_interval_s).key("topics").value(o.topics);
  json.key("partitions").value(o.partitions).key("replication_factor").value(o.replication_factor);
  json.key("clients").value(o.clients).key("alter_partitions").value(o.alter_partitions);
  json.key("survivors").value(o.survivors_percent).key("kill").value(o.kill).key("crash").value(o.crash);
  json.key("from_end").value(o.from_end).key("session_timeout").value(o.session_timeout_s).end_object();
}

void add_verdict(Json& json, const LoadOutcome& outcome) {
  const LoadVerdict verdict = judge(outcome);
  json.key("verdict").begin_object().key("level").value(verdict.level).key("headline").value(verdict.headline);
  json.key("warnings").array(verdict.warnings);
  json.key("outages").array(verdict.outages);
  json.key("remains").value(verdict.remains).end_object().key("sweep");
  if (verdict.sweep.empty()) return void(json.null());
  json.begin_object().key("p99_limit_us").value(us(outcome.p99_limit_ns));
  json.key("highest_rate_per_s").value(verdict.highest_rate).key("summary").value(verdict.sweep).end_object();
}

void add_footprint(Json& json, const LoadOutcome& outcome) {
  const auto add = [&](std::uint64_t brokers, std::uint64_t topics) {
    json.begin_object().key("brokers").value(brokers).key("topics").value(topics).end_object();
  };
  json.key("added");
  add(outcome.footprint.brokers.size(), outcome.footprint.created_topics());
  json.key("removed");
  if (outcome.removed) add(outcome.removed->brokers, outcome.removed->topics);
  else json.null();
}

std::string latency_text(const Histogram& latency) {
  std::string text;
  for (const Percentile& p : percentiles) {
    text += fmt::format(" {} {},", p.name, load_duration_text(latency.percentile_ns(p.percent)));
  }
  return text + fmt::format(" max {}", load_duration_text(latency.max_ns()));
}

std::string errors_text(const PhaseResult& r) {
  std::string text;
  for (const auto& [name, count] : r.errors) text += fmt::format("    {} {}\n", name, count);
  return text;
}

std::string kill_details_text(const PhaseResult& r) {
  const auto count = [&](const char* detail) { return static_cast<std::uint64_t>(r.detail(detail)); };
  std::string text =
      fmt::format("    {} killed, with the lead of {}: {} moved, {} leaderless\n", counted(count("killed"), "broker"),
                  counted(count("led"), "partition"), count("moved"), count("leaderless"));
  if (count("crashed") > 0) {
    text += fmt::format("    {} crashed: {} probed by the controller, {} fenced before the end of the session\n",
                        count("crashed"), count("probed"), count("fenced_early"));
  }
  std::vector<std::string> times;
  for (const auto& [detail, event] : {std::pair{"first_change_since_kill_ms", "first leader change"},
                                      {"last_change_since_kill_ms", "last leader change"},
                                      {"last_fenced_since_kill_ms", "last fence"}}) {
    if (!r.details.contains(detail)) continue;
    times.push_back(fmt::format("{} {}", event, load_duration_text(static_cast<std::int64_t>(r.detail(detail) * 1e6))));
  }
  return times.empty() ? text : fmt::format("{}    from the kill: {}\n", text, fmt::join(times, ", "));
}

std::string kill_text(const PhaseResult& r, const Histogram& since_kill) {
  std::string text = fmt::format("{}: outage of {}, from the kill until the last fence; {}, {} unanswered\n", r.name,
                                 load_duration_text(r.outage_ns()), counted(r.error_count(), "error"), r.unanswered);
  text += errors_text(r) + kill_details_text(r);
  if (since_kill.count() == 0) return text;
  text += "    leader changes, from the kill:" + latency_text(since_kill) + '\n';
  if (r.detail("last_change_ms") > 0) text += "    from the end of the session:" + latency_text(r.latency) + '\n';
  return text;
}

std::string phase_text(const PhaseResult& r) {
  if (r.since_kill) return kill_text(r, *r.since_kill);
  const std::string offered = r.offered_per_s > 0 ? fmt::format(" of {:.0f}/s intended", r.offered_per_s) : "";
  std::string text = fmt::format("{}: {} in {:.3f} s, {:.0f}/s{}; {} ok, {}, {} unanswered\n", r.name,
                                 counted(r.latency.count() - r.unanswered, "response"), r.seconds(), r.rate_per_s(),
                                 offered, r.ok, counted(r.error_count(), "error"), r.unanswered);
  return text + errors_text(r) + "   " + latency_text(r.latency) + '\n';
}

std::string sweep_heading() {
  std::string text = "sweep: heartbeats per second, and their latency\n    intended  answered";
  for (const Percentile& p : percentiles) text += fmt::format("{:>11}", p.name);
  return text + '\n';
}

std::string sweep_line(const PhaseResult& r) {
  std::string text = fmt::format("{:12.0f}{:10.0f}", r.offered_per_s, r.rate_per_s());
  for (const Percentile& p : percentiles)
    text += fmt::format("{:>11}", load_duration_text(r.latency.percentile_ns(p.percent)));
  return text + (r.ok < r.sent ? "  failed\n" : r.has_sustained_rate() ? "\n" : "  saturated\n") + errors_text(r);
}

// Whether the page finds all that it needs in a phase.
bool is_phase_json(simdjson::dom::element phase) {
  return phase["name"].is_string() && phase["errors"].is_object() && phase["latency_us"].is_object() &&
         phase["curve_us"].is_array() && phase["details"].is_object();
}

}  // namespace

std::string load_duration_text(std::int64_t ns) {
  const double value = us(ns);
  if (value < 1000) return fmt::format("{:.0f} us", value);
  return value < 1e6 ? fmt::format("{:.2f} ms", value / 1e3) : fmt::format("{:.2f} s", value / 1e6);
}

std::string progress_text(const PhaseResult& now, const PhaseResult& before, double elapsed_s) {
  const Histogram recent = now.latency.since(before.latency);
  return fmt::format("{:>5.0f} s  {}: {}/s, p50 {}, p99 {}, max {}; total {} ok, {}", elapsed_s, now.name,
                     recent.count(), load_duration_text(recent.percentile_ns(50)),
                     load_duration_text(recent.percentile_ns(99)), load_duration_text(recent.max_ns()), now.ok,
                     counted(now.error_count(), "error"));
}

std::string report_text(const LoadOutcome& outcome, const std::string& comparison) {
  std::string text;
  for (bool has_heading = false; const PhaseResult& result : outcome.phases) {
    if (result.is_of_sweep() && !std::exchange(has_heading, true)) text += sweep_heading();
    text += result.is_of_sweep() ? sweep_line(result) : phase_text(result);
  }
  const LoadVerdict verdict = judge(outcome);
  text += comparison + '\n';
  if (!verdict.remains.empty()) text += verdict.remains + ".\n";
  for (const std::string& line : verdict.warnings) text += "warning: " + printable(line) + '\n';
  for (const std::string& line : verdict.outages) text += line + ".\n";
  if (!verdict.sweep.empty()) text += verdict.sweep + ".\n";
  return text + printable(outcome.controller.name) + ": " + verdict.headline + ".\n";
}

std::string report_json(const LoadOutcome& outcome, const std::string& controller, const LoadOptions& options,
                        std::size_t threads) {
  Json json;
  json.begin_object().key("controller").value(controller).key("cluster").value(options.cluster_id);
  json.key("name").value(outcome.controller.name).key("implementation").value(outcome.controller.implementation);
  json.key("version");
  outcome.controller.version.empty() ? json.null() : json.value(outcome.controller.version);
  add_settings(json, options);
  add_verdict(json, outcome);
  add_footprint(json, outcome);
  json.key("false_fences");
  outcome.false_fences ? json.value(*outcome.false_fences) : json.null();
  json.key("time_ms").value(ring::system_wall_ms());
  json.key("brokers").value(options.brokers).key("threads").value(threads).key("problem");
  outcome.problem.empty() ? json.null() : json.value(outcome.problem);
  json.key("missed").array(outcome.missed);
  json.key("failures").value(failures(outcome)).key("phases").begin_array();
  for (const PhaseResult& result : outcome.phases) add_phase(json, result);
  json.end_array().end_object();
  return printable(json.text());
}

std::string fault_in_report_json(const std::string& text) {
  if (text.empty()) return "nothing";
  if (text.contains('\0')) return "UTF-16 or binary data instead of UTF-8";
  simdjson::dom::parser parser;
  simdjson::dom::object report;
  if (parser.parse(text).get(report) != simdjson::SUCCESS) return "text that is not one valid JSON object";
  simdjson::dom::array phases;
  if (!report["controller"].is_string() || report["phases"].get(phases) != simdjson::SUCCESS)
    return "JSON without a controller and phases";
  for (const simdjson::dom::element phase : phases) {
    if (!is_phase_json(phase)) return "a phase without its name, errors, latencies or details";
  }
  if (!report["verdict"].is_object())
    return "the format of an early 0.1.0, which has no verdict and measured outages differently (repeat that run),";
  return {};
}

std::string report_page(const std::string& json, const std::string& other_json, const std::string& other_name) {
  constexpr std::string_view place = "/*RUNS*/";
  std::string runs = "{..." + json + ",saturated:" + saturated_phases_json(json) + "}";
  if (!other_json.empty()) {
    const std::string renamed = other_name.empty() ? "" : ",name:" + Json().value(other_name).text();
    runs += ",{..." + other_json + renamed + ",saturated:" + saturated_phases_json(other_json) +
            ",comparison:" + comparison_json(compare_reports(json, other_json, other_name)) + "}";
  }
  // A text in the data can contain "</script>" or "<!--", which would change where the script ends.
  for (std::size_t at = 0; (at = runs.find('<', at)) != std::string::npos;) runs.replace(at, 1, "\\u003c");
  std::string page(web::load_page());
  return page.replace(page.find(place), place.size(), runs);
}

std::uint64_t failures(const LoadOutcome& outcome) {
  std::uint64_t sum = 0;
  for (const PhaseResult& result : outcome.phases) sum += result.failures();
  return sum;
}

}  // namespace hayward::tools
