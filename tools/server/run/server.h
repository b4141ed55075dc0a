// Runs a complete controller in this process: creates and connects the ring, the log, the node, the network and the
// driver.
// Owner: tools. The main thread is shard 0.
#pragma once

#include <csignal>
#include <string>

#include "log/store/options.h"
#include "tools/server/config/server_config.h"

namespace hayward::core {
class Image;
}

namespace hayward::tools {

// The JVM whose child this controller is; see tools/commands/jvm_child.
class ParentJvm {
 public:
  static constexpr int stop_signal = SIGUSR1;  // it replaces SIGTERM and SIGINT
  static sigset_t stop_signals();
  // Called when the log is loaded. Nothing more is written, and no port is opened, until this returns. It can throw.
  virtual void wait_until_allowed(const core::LogState& log, const core::Image& image) = 0;
  // Called once, with NodeView::caught_up_commit.
  virtual void tell_caught_up(Offset committed) = 0;
  // Called once a second on the monitor's thread, unless the controller is stuck.
  virtual void show_metrics(std::string text) = 0;

 protected:
  ~ParentJvm() = default;
};

// The options with which a start opens the log.
log::LogOptions log_options(const config::LogSettings& settings, bool accept_data_loss);

// Runs until SIGTERM or SIGINT, or until the controller cannot continue. Returns an ExitCode.
int run_server(const config::ServerConfig& config, bool accept_data_loss, ParentJvm* jvm = nullptr);

}  // namespace hayward::tools
