// The findings as sentences, as JSON and as metrics.
#pragma once

#include <string>
#include <vector>

#include "engine/base/json.h"
#include "tools/commands/watch/findings.h"
#include "tools/server/monitor/metrics_text.h"

namespace hayward::tools::watch {

// The paragraphs with which the report begins.
std::vector<std::string> summary_of(const Findings& findings);
std::string report_text(const Findings& findings);
// `error` is the problem that has ended the command, if any.
std::string report_json(const Findings& findings, const std::string& error = {});
void add_metrics(const Findings& findings, MetricsText& text);

}  // namespace hayward::tools::watch
