// Asks a controller how many topics each pattern of the rules for topics matches. The controller counts one slice of
// the topics for each request, so that it can do its other work in between.
#pragma once

#include "tools/commands/status/report.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools::status {

// This is enough for a million topics and a list of a hundred names.
inline constexpr int slices_of_one_status = 5000;
// --watch repeats the count, and must not keep the controller busy.
inline constexpr int slices_of_watch = 10;

// Fills `rule_counts`. The count is only an aid, so a request that fails just ends it.
void count_rule_matches(Report& report, const LeaderSearchOptions& options, int most_slices);

}  // namespace hayward::tools::status
