// The dynamic configs, as ConfigRecords have set them. This file only stores values; engine/core/control knows defaults
// and the meaning of keys.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "engine/core/image/garbage.h"

namespace hayward::core {

// Kafka's ConfigResource.Type ids, as records contain them.
enum class ConfigResourceType : std::int8_t { topic = 2, broker = 4, client_metrics = 16, group = 32 };

struct ConfigResource {
  ConfigResourceType type = ConfigResourceType::topic;
  std::string name;  // "" stands for the defaults of all resources of this type
  friend auto operator<=>(const ConfigResource&, const ConfigResource&) = default;
};

using ConfigMap = std::map<std::string, std::string, std::less<>>;

// Returns whether this version of Hayward knows the config `key` of a resource type. `type` is Kafka's id of this type.
// For brokers, every key counts as known. Replay skips records with unknown keys, as Kafka does.
bool is_supported_config(std::int8_t type, std::string_view key);

inline constexpr std::array<std::string_view, 2> throttle_list_keys = {"leader.replication.throttled.replicas",
                                                                       "follower.replication.throttled.replicas"};

class Configs {
 public:
  // The configs of all resources, in ascending order of type and name. Resources without configs are not in the map.
  const std::map<ConfigResource, ConfigMap>& all() const { return configs_; }
  // Returns an empty map for a resource without configs.
  const ConfigMap& of(ConfigResourceType type, std::string_view name) const;
  // Returns nullptr if the resource itself does not set the key. Does not look for a default value.
  const std::string* value(ConfigResourceType type, std::string_view name, std::string_view key) const;
  // The topics that have an entry in one of their lists of throttled replicas.
  const std::set<std::string>& throttled_topics() const { return throttled_topics_; }

  // Swaps the present value with `other`. Swapping again undoes the change.
  void exchange(const ConfigResource& resource, const std::string& key, std::optional<std::string>& other);

  void discard(Garbage& garbage) {
    garbage.add(std::exchange(configs_, {}));
    garbage.add(std::exchange(throttled_topics_, {}));
  }

 private:
  std::map<ConfigResource, ConfigMap> configs_;
  std::set<std::string> throttled_topics_;
};

}  // namespace hayward::core
