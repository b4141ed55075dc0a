// The commands `drain`, `fill`, `racks` and `factor`: they check a goal, show its plan, ask the user, and carry it out.
// All that can be refused is refused before the first change.
#pragma once

#include "tools/commands/replicas/plan/planner.h"
#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

// Throws Stop if the goal is refused or not reached.
void reach(Session& session, Goal goal);

}  // namespace hayward::tools::replicas
