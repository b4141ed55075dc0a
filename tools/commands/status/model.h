// Turns a controller's answer back into the report from which the status page is made (status_model.h). So the command
// finds the same problems as the page, also for Java's controller and for an older Hayward.
#pragma once

#include <vector>

#include "tools/commands/status/report.h"
#include "tools/server/monitor/status_model.h"

namespace hayward::tools::status {

struct Model {
  // It has only what status_model.h reads. Its brokers are in the order of the answer. The counts of `min_isr` are -1
  // if the controller does not tell them.
  core::Report report;
  std::vector<Problem> problems;
  std::string_view verdict;  // "healthy", "needs attention", "unhealthy" or "not sure"
  std::string reason;        // for the verdict
};

Model model_of(const Report& answer);

}  // namespace hayward::tools::status
