// Runs a complete controller in this process: creates and connects the ring, the log, the node, the network and the
// driver.
// Owner: tools. The main thread is shard 0.
#pragma once

#include "log/store/options.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

// The options with which a start opens the log.
log::LogOptions log_options(const config::LogSettings& settings, bool accept_data_loss);

// Runs until SIGTERM or SIGINT, or until the controller cannot continue. Returns an ExitCode.
int run_server(const config::ServerConfig& config, bool accept_data_loss);

}  // namespace hayward::tools
