// Thresholds for `hayward load`. With "p99.9>5ms", the run fails if the percentile p99.9 is above 5 ms. The exit code
// shows this, so that a script can use a load as a test.
// Owner: `hayward load`. Has only pure functions.
#pragma once

#include <expected>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tools/commands/load/phase.h"

namespace hayward::tools {

struct Threshold {
  std::string text;    // as given on the command line
  std::string phase;   // empty: every phase
  std::string metric;  // a time: p50 p90 p99 p99.9 p99.99 max mean; or a number: errors unanswered ok sent rate
  bool above = true;   // true: fails when the metric is above `limit`; false: when it is below
  double limit = 0;    // times in ns
};

// Parses "[PHASE.]METRIC>VALUE" or "[PHASE.]METRIC<VALUE". Times need a unit (us, ms, s), numbers have none. The error
// message describes the expected format. PHASE must be one of `phases`.
std::expected<Threshold, std::string> parse_threshold(std::string_view text, const std::set<std::string>& phases);

// Returns a line for each threshold that makes the run fail, with the actual value. The run also fails if a threshold
// names a phase that did not run, or a time that was not measured. A phase's errors and missing responses also get a
// line, unless a threshold for that phase has the metric `errors` or `unanswered`.
std::vector<std::string> describe_missed_thresholds(const std::vector<Threshold>& thresholds,
                                                    const std::vector<PhaseResult>& results,
                                                    std::optional<std::uint64_t> false_fences = std::nullopt);

}  // namespace hayward::tools
