// Puts the plan of `hayward replicas elect` into words and into JSON.
#pragma once

#include <string>
#include <vector>

#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

void show_elections(Session& session, const Cluster& cluster, const std::vector<Election>& elections);
void add_elections(Json& json, const std::vector<Election>& elections, bool force);
// An open transaction in the log of the new leader, with the commands that examine and end it.
void show_transaction(Session& session, const Election& election, std::int64_t producer, std::int64_t start);

// For an election that may not run: the reason, and what the user can do.
std::string why_left_out(const Election& election);

}  // namespace hayward::tools::replicas
