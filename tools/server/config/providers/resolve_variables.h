// Replaces ${provider:path:key} in the values of server.properties, exactly as Kafka does before it reads them.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "engine/base/properties.h"
#include "tools/server/config/providers/config_provider.h"

namespace hayward::config {

struct ResolvedProperties {
  Properties values;
  std::vector<std::string> notes;  // lines for the log at start: which variables stay unchanged, and why
};

// Replaces variables such as ${env:PASSWORD} by the values of the config providers. Reads each path once. A variable
// without a value stays unchanged. If the value from a provider contains a variable itself, this variable is not
// replaced. The error text is the same as in Kafka.
std::expected<ResolvedProperties, std::string> resolve_variables(const Properties& properties,
                                                                 const ConfigProviderFactory& make_provider);

}  // namespace hayward::config
