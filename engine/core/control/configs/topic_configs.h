// Topic configs: the keys that Kafka defines, their effective values, and their validation.
// Owner: engine/core/control; constant data and pure functions over the image's maps. Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "engine/core/control/configs/broker_configs.h"
#include "engine/core/control/configs/config_definition.h"

namespace hayward::core {

// All topic config keys that Kafka defines, sorted by name.
std::span<const ConfigKey> topic_config_keys();

// The broker config that holds the default of a topic config. If there are several, this is the one with the highest
// priority. Empty if there is none.
std::string_view broker_synonym_of_topic_config(std::string_view name);

struct EffectiveConfig {
  std::optional<std::string> value;
  ConfigSource source = ConfigSource::default_value;
};
// Returns the value of a topic config and its source: the topic's own config, or else the broker config from the first
// layer of BrokerLayers that sets it, or else the default of the key. The value has the form in which it was set, but
// hours and minutes are converted to milliseconds. `topic` may be null for a topic without own configs.
EffectiveConfig effective_topic_config(const ConfigKey& key, const ConfigMap* topic, const BrokerLayers& layers);

// Validates `proposed`, the complete configs of a topic after the change. `existing` are its configs before the change;
// null for a new topic. Returns the error text for INVALID_CONFIG; nullopt if the configs are valid.
std::optional<std::string> validate_topic_configs(const ConfigMap& proposed, const ConfigMap* existing,
                                                  const BrokerLayers& layers);

// The topic configs that leader elections depend on. The constructor reads the cluster-wide values once, so that the
// functions only have to look at the configs of one topic.
class ElectionConfigs {
 public:
  explicit ElectionConfigs(const BrokerLayers& layers);
  // unclean.leader.election.enable
  bool unclean_election_enabled(const ConfigMap* topic) const;

 private:
  bool unclean_election_enabled_;
};

// The value of min.insync.replicas in this node's config file, or the default. It becomes the cluster-wide value when
// ELR is enabled and no cluster-wide value is stored.
std::int32_t static_min_insync_replicas(const BrokerLayers& layers);

}  // namespace hayward::core
