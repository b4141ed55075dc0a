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

struct Model {
  // It has only what status_model.h reads. Its brokers are in the order of the answer. The counts of `min_isr` are -1
  // if the controller does not tell them.
  core::Report report;
  std::vector<Problem> problems;
  std::string_view verdict;  // "healthy", "needs attention", "unhealthy" or "not sure"
  std::string reason;        // for the verdict
  std::string blind_spot;    // why the answer could hide a problem; empty if it could not
};

// Turns a controller's answer back into the report of the status page (model.cc).
Model model_of(const Report& answer);

// `access` is for the commands that the text advises.
std::string as_text(const Report& report, const ControllerAccess& access);
// Adds the keys of the report to an object that is open.
void add_keys(Json& json, const Report& report);

// Advises the command that explains an offline partition.
std::string offline_advice(const Report& report, const ControllerAccess& access);

// The part about moves of replicas, marks, throttles, and the rules for topics (print_moves.cc).

// Returns an empty text if there is nothing to show.
std::string moves_and_rules_text(const Report& report);
// Adds the keys "moves", "topic_rules" and "own_cluster_configs" to the open object.
void add_moves_and_rules_keys(Json& json, const Report& report);

// Shows the status again and again (watch.cc).
// An error of a controller is shown in place of the status. Returns an ExitCode when the output cannot be written.
int watch(const LeaderSearchOptions& options, const std::string& cluster_id, int interval_ms, bool json);

}  // namespace hayward::tools::status
