// Finds out whether the limits of this process (ulimit) leave room for a controller.
#pragma once

#include "tools/commands/check/findings.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::check {

// Also says whether Hayward would use io_uring.
void check_resources(const config::ServerConfig& settings, Findings& findings);

}  // namespace hayward::tools::check
