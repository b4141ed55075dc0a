// Warns if the data of a node ends with its container. The switch sets a variable, and for that, Docker and Kubernetes
// replace the container.
#pragma once

#include "tools/commands/check/findings.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::check {

void check_volumes(const config::LogSettings& settings, Findings& findings);

}  // namespace hayward::tools::check
