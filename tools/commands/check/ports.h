// Finds out whether Hayward could open its listeners after the running controller has stopped. It binds their
// addresses, but does not listen, so no client can reach it, and a controller can start meanwhile.
#pragma once

#include <span>

#include "net/inbound/listener.h"
#include "tools/commands/check/findings.h"
#include "tools/commands/check/running_controller.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::check {

// Also tries hayward.http.listener. Leaves out the hosts that cannot be resolved.
void check_ports(const config::ServerConfig& settings, std::span<const net::ListenerSpec> listeners,
                 const RunningController& running, Findings& findings);

}  // namespace hayward::tools::check
