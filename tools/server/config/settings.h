// Settings: looks up values of server.properties, and uses the default if a key is missing. Also collects the
// errors that are found in the configuration.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/server_config.h"
#include "tools/server/config/text.h"

namespace hayward::config {

// Read values only after check_keys() has checked their types and ranges.
class Settings {
 public:
  explicit Settings(const Properties& properties) : properties_(properties) {}

  bool given(std::string_view key) const { return properties_.contains(std::string(key)); }
  std::string text(std::string_view key) const {
    const auto at = properties_.find(std::string(key));
    if (at != properties_.end()) return std::string(trim(at->second));
    const Key* known = find_key(key);
    return std::string(known != nullptr ? known->default_value : std::string_view{});
  }
  bool boolean(std::string_view key) const { return lower(text(key)) == "true"; }
  template <class T>
  void integer(std::string_view key, T& into) const {
    if (const auto value = parse_integer(text(key))) into = static_cast<T>(*value);
  }

  Faults faults;

 private:
  const Properties& properties_;
};

}  // namespace hayward::config
