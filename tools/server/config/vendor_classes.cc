#include "tools/server/config/vendor_classes.h"

#include "tools/server/config/security/listener_values.h"
#include "tools/server/config/text.h"

namespace hayward::config {

std::optional<std::string> find_vendor_classes(const Properties& properties,
                                               const std::vector<std::string>& listeners) {
  std::vector<std::string> keys = {"authorizer.class.name"};
  for (const auto& listener : listeners) {
    const std::string key = "principal.builder.class", prefixed = listener_prefix(listener) + key;
    keys.push_back(properties.contains(prefixed) ? prefixed : key);
  }
  std::string found;
  for (const auto& key : keys) {
    const auto setting = properties.find(key);
    if (setting == properties.end()) continue;
    for (const auto& name : split_list(setting->second))
      if (name.starts_with("io.confluent.")) found += (found.empty() ? "" : ", ") + key + "=" + name;
  }
  if (found.empty()) return std::nullopt;
  return found + ": only Confluent's own controller has these classes. Keep this node on it";
}

}  // namespace hayward::config
