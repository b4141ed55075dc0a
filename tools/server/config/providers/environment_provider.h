// Kafka's EnvVarConfigProvider: ${provider:NAME} is the environment variable NAME.
// Owner: resolve_variables. Runs at start-up.
#pragma once

#include "tools/server/config/providers/config_provider.h"

namespace hayward::config {

// `parameters` can contain allowlist.pattern, a regular expression that a variable's whole name must match.
std::expected<std::unique_ptr<ConfigProvider>, std::string> make_environment_provider(const Properties& parameters);

}  // namespace hayward::config
