// Lookups in the dynamic configs, and changes to them. See configs.h.
// Owner: engine/core/image. Runs on shard 0.
#include "engine/core/image/configs.h"

#include <algorithm>

#include "engine/core/image/exchange.h"

namespace hayward::core {

const ConfigMap& Configs::of(ConfigResourceType type, std::string_view name) const {
  static const ConfigMap none;
  const auto at = configs_.find(ConfigResource{type, std::string(name)});
  return at == configs_.end() ? none : at->second;
}

const std::string* Configs::value(ConfigResourceType type, std::string_view name, std::string_view key) const {
  const ConfigMap& configs = of(type, name);
  const auto at = configs.find(key);
  return at == configs.end() ? nullptr : &at->second;
}

void Configs::exchange(const ConfigResource& resource, const std::string& key, std::optional<std::string>& other) {
  exchange_inner_entry(configs_, resource, key, other);
  if (resource.type != ConfigResourceType::topic || std::ranges::count(throttle_list_keys, key) == 0) return;
  const bool is_throttled = std::ranges::any_of(throttle_list_keys, [&](std::string_view name) {
    const std::string* list = value(resource.type, resource.name, name);
    return list != nullptr && list->find_first_of(":*") != std::string::npos;
  });
  if (is_throttled) throttled_topics_.insert(resource.name);
  else throttled_topics_.erase(resource.name);
}

}  // namespace hayward::core
