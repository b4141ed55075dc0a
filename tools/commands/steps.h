// Steps that several commands share.
// Owner: tools. Runs on the main thread.
#pragma once

#include <CLI/CLI.hpp>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools {

// Returns the settings of a controller. If they have faults, prints them and returns nullopt; the exit code is then
// exit_usage.
std::optional<config::ServerConfig> check_settings(const std::expected<Properties, config::Faults>& properties,
                                                   config::Purpose purpose);

// For the commands that run a controller without a JVM. Prints why that is not possible, if so.
bool can_run_alone(const config::ServerConfig& settings, bool accept_data_loss);

// The settings of `hayward container`, from its mounted file and its environment.
std::expected<Properties, config::Faults> read_container_settings();

// The settings of a stopped node, for a command with --config FILE and --container. Adds what the operator should know
// to `notes`. Throws; see tools/lib/base/stop.h.
std::expected<Properties, config::Faults> read_node_settings(const std::string& file, bool container,
                                                             std::vector<std::string>& notes);

// Runs steps that can throw (see tools/lib/base/stop.h), prints their error, and returns an ExitCode.
int run_until_stop(bool json, const std::function<void()>& steps);

// The command `run`. It checks the settings, and returns an ExitCode.
int run(const std::expected<Properties, config::Faults>& properties, bool accept_data_loss);

void add_accept_data_loss(CLI::App& command, bool& accept_data_loss);

}  // namespace hayward::tools
