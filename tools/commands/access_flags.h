// The flags and environment variables with which every command finds its cluster. A flag wins over its variable, and
// both win over the addresses in the file of --command-config. A variable that is empty counts as not set.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "tools/lib/client/controller_access.h"

namespace hayward::tools {

struct AccessFlags {
  std::optional<std::string> controller, command_config;  // nullopt: not on the command line
};

// The nodes that a command talks to: the controllers, or the brokers.
struct NodeKind {
  const char *flag, *variable, *default_address;
  std::string ClientSecurity::* in_file;
};
inline constexpr NodeKind controller_nodes{"--controller", controller_variable, default_controller,
                                           &ClientSecurity::controllers};

// `flags` must live as long as `command`.
void add_access_flags(CLI::App& command, AccessFlags& flags);

// Sets all of `access` but its timeout, and reads the file with the security settings. Throws Stop.
void resolve_access(const AccessFlags& flags, ControllerAccess& access, const NodeKind& nodes = controller_nodes);

}  // namespace hayward::tools
