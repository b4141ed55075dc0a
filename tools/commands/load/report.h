// The result of `hayward load`, as text and as JSON.
// Owner: `hayward load`. Has only pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/commands/load/clean_up.h"
#include "tools/commands/load/options.h"
#include "tools/commands/load/phase.h"
#include "tools/commands/load/target.h"

namespace hayward::tools {

struct LoadOutcome {
  std::vector<PhaseResult> phases;
  std::string problem;                  // why the run ended early; empty if it did not
  std::vector<std::string> missed;      // see describe_missed_thresholds()
  std::vector<std::string> cautions{};  // warnings about the cluster, from before the run
  ControllerIdentity controller{};
  Footprint footprint{};
  std::optional<Removed> removed{};             // nullopt: there was no clean-up
  std::optional<std::uint64_t> false_fences{};  // how often a living model broker was fenced; nullopt: not counted
  std::int64_t p99_limit_ns = 0;                // for the highest rate of a sweep
};

std::string load_duration_text(std::int64_t ns);

// Describes a phase in progress in one line: the responses since `before`, an earlier result of the same phase, and the
// totals.
std::string progress_text(const PhaseResult& now, const PhaseResult& before, double elapsed_s);
// `comparison` comes before the verdict, so that the last line is always the result.
std::string report_text(const LoadOutcome& outcome, const std::string& comparison = {});
// Returns one JSON object. Its members are controller, cluster, time_ms (of the end), brokers, threads, problem (or
// null), missed[], failures (see below) and phases[].
// Each phase has the members name, sent, ok, unanswered, errors{}, seconds, rate_per_s, offered_per_s,
// latency_us{p50 p90 p99 p99_9 p99_99 max mean}, curve_us [[percent, us]...], begin_ms, timeline[],
// generator{cpu_share, is_limit, late_us{}} and details{}.
// The timeline has one entry for each second: [responses, errors, p50, p99, max], with times in us.
// The phase `kill` also has since_kill{latency_us{}, curve_us[]}. The object also has name, implementation, version (or
// null), settings{}, verdict{level, headline, warnings[], outages[], remains}, added{brokers, topics},
// removed{brokers, topics} (or null), false_fences (or null), and
// sweep{p99_limit_us, highest_rate_per_s (or null), summary} (or null).
std::string report_json(const LoadOutcome& outcome, const std::string& controller, const LoadOptions& options,
                        std::size_t threads);
// What `text` is instead of one JSON object with a controller and phases; empty if it is such an object.
std::string fault_in_report_json(const std::string& text);
// A web page with plots, which needs no other files. `other_json` is the report of a run to compare with, or empty.
// `other_name` replaces the name in that report, unless it is empty.
std::string report_page(const std::string& json, const std::string& other_json, const std::string& other_name);
// The sum of PhaseResult::failures().
std::uint64_t failures(const LoadOutcome& outcome);

}  // namespace hayward::tools
