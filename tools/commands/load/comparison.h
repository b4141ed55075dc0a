// Compares the reports of two runs of `hayward load`. The terminal and the page show the same ratios and doubts.
#pragma once

#include <array>
#include <string>
#include <vector>

namespace hayward::tools {

struct LoadComparison {
  // A ratio is a text such as "2.5 times faster". It is empty if it would mislead.
  struct Ratios {
    std::string phase;
    std::array<std::string, 5> columns{};  // the rate, p50, p99, p99.9 and max
    std::string outage{};
    std::string saturated{};  // the names of the runs that did not sustain the rate of this phase
  };
  std::array<std::string, 2> names;  // of this run and of the earlier one; they differ
  std::vector<Ratios> phases;        // one for each phase of this run
  std::vector<std::string> doubts;   // the troubles of the earlier run, and differences in the work
  std::string earlier_sweep;         // its summary, if it had one
};

// fault_in_report_json() must have accepted both reports. `earlier_name` replaces the name in the earlier one, unless
// it is empty.
LoadComparison compare_reports(const std::string& json, const std::string& earlier_json,
                               const std::string& earlier_name);
std::string comparison_text(const LoadComparison& comparison);
std::string comparison_json(const LoadComparison& comparison);
// A JSON array that says for each phase of a report whether its rate was not sustained.
std::string saturated_phases_json(const std::string& json);

}  // namespace hayward::tools
