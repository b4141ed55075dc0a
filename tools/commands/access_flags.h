// The flags and environment variables with which every command finds the controllers. A flag wins over its variable,
// and a variable that is empty counts as not set.
#pragma once

#include <CLI/CLI.hpp>
#include <expected>
#include <optional>
#include <string>

#include "tools/lib/client/controller_access.h"

namespace hayward::tools {

struct AccessFlags {
  std::optional<std::string> controller, command_config;  // nullopt: not on the command line
};

// `flags` must live as long as `command`.
void add_access_flags(CLI::App& command, AccessFlags& flags);

// Sets all of `access` but its timeout, and reads the file with the security settings. After an error, the exit code is
// exit_usage.
std::expected<void, std::string> resolve_access(const AccessFlags& flags, ControllerAccess& access);

}  // namespace hayward::tools
