// Formats the output of `hayward status`, as text or as JSON. Text says "unknown" where JSON has -1.
#pragma once

#include <string>

#include "engine/base/json.h"
#include "tools/commands/status/report.h"
#include "tools/lib/client/controller_access.h"

namespace hayward::tools::status {

// `access` is for the commands that the text advises.
std::string as_text(const Report& report, const ControllerAccess& access);
// Adds the keys of the report to an object that is open.
void add_keys(Json& json, const Report& report);

// Advises the command that explains an offline partition.
std::string offline_advice(const Report& report, const ControllerAccess& access);

}  // namespace hayward::tools::status
