// Plans the goal `fill`. A broker that holds less than its share takes replicas from brokers that hold more than
// theirs. A share does not depend on where the replicas are, so each move brings the end closer.
#pragma once

#include "tools/commands/replicas/plan/layout.h"
#include "tools/commands/replicas/plan/planner.h"

namespace hayward::tools::replicas {

// Changes `layout`, and adds the obstacles and the elections to `plan`.
void plan_fill(Layout& layout, const Goal& goal, Plan& plan);

}  // namespace hayward::tools::replicas
