// The part of the HaywardStatus response about moves, marks, throttles and the rules for topics. `hayward status` fills
// it by itself for Java's controller, from a copy of the log.
#pragma once

#include <vector>

#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/node/moves_report.h"
#include "schemas/messages/hayward_status_response.h"
#include "schemas/runtime/arena.h"

namespace hayward::core {

void add_moves_and_rules(const MovesReport& moves, const std::vector<ShownTopicRule>& rules, Arena& arena,
                         messages::HaywardStatusResponse& response);

// Adds the names of the first few cluster-wide configs that begin with "hayward.".
void add_own_cluster_configs(const Configs& configs, Arena& arena, messages::HaywardStatusResponse& response);

}  // namespace hayward::core
