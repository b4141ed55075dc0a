// The command `status`: it shows the moves under way, the marks and cordons of brokers, and all throttles.
#pragma once

#include "tools/commands/replicas/session.h"

namespace hayward::tools::replicas {

void show_status(Session& session);

}  // namespace hayward::tools::replicas
