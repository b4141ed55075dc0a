// Chooses the part of a server.properties that a command uses, before any config provider is asked. So no command needs
// the secrets, files and plug-ins of another job: `format` has no login, and a controller does not run its broker's
// code. Runs at start-up.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "engine/base/properties.h"

namespace hayward::config {

enum class Roles : std::uint8_t { other, controller, combined };

// Resolves the variables in the value of `key` alone. The value is empty if the key is missing.
std::expected<std::string, std::string> resolve_setting(const Properties& raw, const std::string& key);
std::expected<Roles, std::string> read_roles(const Properties& raw);
// Whether the node needs a JVM, for its broker or for hayward.jmx.enable.
bool needs_jvm(const Properties& raw);

enum class Purpose : std::uint8_t {
  serve,    // run the controller, or rehearse that
  connect,  // be a client of the controllers
  storage,  // only read or write the log directories
};

Properties used_settings(Properties raw, Purpose purpose);

// For a combined node. An entry whose name is a variable stays, so call this again when the variables are resolved.
void remove_listeners_of_broker(Properties& settings);

}  // namespace hayward::config
