// The part of `hayward status` about moves of replicas, marks, throttles, and the rules for topics.
#pragma once

#include <string>

#include "engine/base/json.h"
#include "tools/commands/status/report.h"

namespace hayward::tools::status {

// Returns an empty text if there is nothing to show.
std::string moves_and_rules_text(const Report& report);
// Adds the keys "moves", "topic_rules" and "own_cluster_configs" to the open object.
void add_moves_and_rules_keys(Json& json, const Report& report);

}  // namespace hayward::tools::status
