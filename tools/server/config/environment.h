// Settings from environment variables, as the container image apache/kafka defines them.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <string>
#include <string_view>

namespace hayward::config {

// Converts a variable to a line of a properties file, for example "KAFKA_NODE_ID=1" to "node.id=1". In names, "_"
// stands for a dot, "__" for an underscore, and "___" for a hyphen. The result is empty for variables that are not
// settings, for example KAFKA_HEAP_OPTS.
std::string setting_of_variable(std::string_view variable);

}  // namespace hayward::config
