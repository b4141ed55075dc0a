// ConfigProvider: a source of values outside server.properties. Kafka's setting config.providers lists these sources.
// Other settings refer to their values as ${provider:path:key}.
// Owner: resolve_variables, for the time of one call. Runs at start-up.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/properties.h"

namespace hayward::config {

struct ProvidedValues {
  std::map<std::string, std::string> values;  // a missing key is no error: its variable stays unchanged
  std::vector<std::string> warnings;          // one line each, for the log at start
};

class ConfigProvider {
 public:
  ConfigProvider() = default;
  ConfigProvider(const ConfigProvider&) = delete;
  ConfigProvider& operator=(const ConfigProvider&) = delete;
  virtual ~ConfigProvider() = default;

  // Reads `keys` from `path`, which is empty for ${provider:key}. After an error, the program ends. The error text
  // never contains a value.
  virtual std::expected<ProvidedValues, std::string> get(const std::string& path,
                                                         const std::set<std::string>& keys) const = 0;
};

// Makes the provider that replaces the Java class `class_name`; nullptr when there is none. `parameters` are the
// settings config.providers.<name>.param.*, without that prefix. The error text names the invalid parameter.
using ConfigProviderFactory = std::function<std::expected<std::unique_ptr<ConfigProvider>, std::string>(
    std::string_view class_name, const Properties& parameters)>;

// A ConfigProviderFactory that can make every provider of Hayward.
std::expected<std::unique_ptr<ConfigProvider>, std::string> make_config_provider(std::string_view class_name,
                                                                                 const Properties& parameters);

}  // namespace hayward::config
