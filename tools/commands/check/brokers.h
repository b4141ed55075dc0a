// Connects to the brokers, as a voter does to notice a crash. It sends nothing, and closes each connection at once.
//
// A voter connects to an advertised port, at the address from which the broker's heartbeats come. The log does not have
// that address, so the check takes the host of the listener for other brokers (probed_listeners.h).
// Runs on the main thread, and on threads that end before it returns.
#pragma once

#include <optional>

#include "engine/core/image/image.h"
#include "engine/core/start.h"
#include "tools/commands/check/findings.h"

namespace hayward::tools::check {

// A broker that cannot be reached is no problem, because it works as under Java. Without `timeout_ms`, this only names
// the ports that a firewall must leave open.
void check_brokers(const core::NodeConfig& config, const core::Image& image, std::optional<int> timeout_ms,
                   Findings& findings);

}  // namespace hayward::tools::check
