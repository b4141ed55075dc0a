// Formats the output of `hayward status`, as text or as JSON. Text says "unknown" where JSON has -1.
#pragma once

#include <string>
#include <vector>

#include "engine/base/json.h"
#include "tools/commands/status/report.h"
#include "tools/lib/client/controller_access.h"
#include "tools/lib/client/find_leader.h"
#include "tools/server/monitor/status_model.h"

namespace hayward::tools::status {

struct Judgement {
  std::vector<Problem> problems;
  std::string_view verdict;  // "healthy", "needs attention", "unhealthy" or "not sure"
  std::string reason;        // for the verdict
  std::string blind_spot;    // why the answer could hide a problem; empty if it could not
};

Judgement judge(const Report& answer);  // verdict.cc

// `access` is for the commands that the text advises.
std::string as_text(const Report& report, const ControllerAccess& access);
// Adds the keys of the report to an object that is open.
void add_keys(Json& json, const Report& report);

// Advises the command that explains an offline partition.
std::string offline_advice(const Report& report, const ControllerAccess& access);

// The lines about moves of replicas, marks, throttles, and the rules for topics (print_moves.cc); empty if there are
// none.
std::string moves_and_rules_text(const core::Report& values);

// Shows the status again and again (watch.cc).
// An error of a controller is shown in place of the status. Returns an ExitCode when the output cannot be written.
int watch(const LeaderSearchOptions& options, const std::string& cluster_id, int interval_ms, bool json);

}  // namespace hayward::tools::status
