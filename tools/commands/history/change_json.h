// Describes a change for programs.
#pragma once

#include "engine/base/json.h"
#include "tools/commands/history/change.h"

namespace hayward::tools::history {

// Adds one object.
void add_change(Json& json, const Change& change);

}  // namespace hayward::tools::history
