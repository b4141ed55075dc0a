// Steps that several commands share. They throw Stop.
// Owner: tools. Runs on the main thread.
#pragma once

#include <CLI/CLI.hpp>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "tools/lib/base/stop.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

// Returns the settings of a controller. If they have faults, each gets a line, and the command stops.
config::ServerConfig check_settings(const std::expected<Properties, config::Faults>& properties,
                                    config::Purpose purpose);

// The same, for the commands that run a controller without a JVM.
config::ServerConfig check_settings_to_run(const std::expected<Properties, config::Faults>& properties,
                                           bool accept_data_loss);

// The settings of `hayward container`, from its mounted file and its environment.
std::expected<Properties, config::Faults> read_container_settings();

// The settings of a stopped node, for a command with --config FILE and --container. Adds what the operator should know
// to `notes`.
std::expected<Properties, config::Faults> read_node_settings(const std::string& file, bool container,
                                                             std::vector<std::string>& notes);

// Runs `steps`, prints the error that stops them, and returns the ExitCode.
int run_until_stop(const std::function<int()>& steps, bool json = false);

// The command `run`. It checks the settings, and returns an ExitCode.
int run(const std::expected<Properties, config::Faults>& properties, bool accept_data_loss);

// An exception must not unwind a controller whose threads still run, so it ends the process with a crash report.
int serve(const config::ServerConfig& settings, bool accept_data_loss) noexcept;

void add_accept_data_loss(CLI::App& command, bool& accept_data_loss);

}  // namespace hayward::tools
