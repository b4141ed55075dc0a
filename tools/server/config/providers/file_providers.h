// Kafka's FileConfigProvider and DirectoryConfigProvider. With FileConfigProvider,
// ${provider:/path/file.properties:key} is the value of a key in a properties file. With DirectoryConfigProvider,
// ${provider:/path:file} is the content of a file.
// Owner: resolve_variables. Runs at start-up.
#pragma once

#include "tools/server/config/providers/config_provider.h"

namespace hayward::config {

// For both providers, `parameters` can contain allowed.paths, a comma-separated list of the files and folders that may
// be read.
std::expected<std::unique_ptr<ConfigProvider>, std::string> make_file_provider(const Properties& parameters);
std::expected<std::unique_ptr<ConfigProvider>, std::string> make_directory_provider(const Properties& parameters);

}  // namespace hayward::config
