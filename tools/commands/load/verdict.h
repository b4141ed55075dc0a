// Judges a run of `hayward load`. The terminal and the web page both show these sentences, so they cannot disagree.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/commands/load/report.h"

namespace hayward::tools {

struct LoadVerdict {
  std::string_view level;  // "good", "warning" or "failed"
  std::string headline;
  std::vector<std::string> warnings;           // what a reader must know before trusting the figures
  std::vector<std::string> outages;            // a sentence for each phase `kill`
  std::string remains;                         // what the run has left in the cluster, or has removed; may be empty
  std::string sweep{};                         // its result; empty if there was none, or if the run ended early
  std::optional<std::int64_t> highest_rate{};  // of the sweep, with a p99 below the limit and without a failure
};

LoadVerdict judge(const LoadOutcome& outcome);

}  // namespace hayward::tools
