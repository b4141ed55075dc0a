// See topic_configs.h.
#include "engine/core/control/configs/topic_configs.h"

#include <algorithm>
#include <array>

#include "engine/core/image/min_isr.h"

namespace hayward::core {
namespace {

constexpr auto topic_keys = std::to_array<ConfigKey>({
#define KEY(name, type, value, check, internal) {name, ConfigType::type, value, check, internal},
#include "engine/core/control/configs/topic_config_keys.inc"
});

constexpr auto topic_defaults = std::to_array<DefaultFromBroker>({
#define BROKER_KEY(name, broker_key, factor) {name, broker_key, factor},
#include "engine/core/control/configs/topic_config_keys.inc"
});

std::span<const DefaultFromBroker> synonyms_of(std::string_view topic_key) {
  const auto range = std::ranges::equal_range(topic_defaults, topic_key, {}, &DefaultFromBroker::name);
  return {range.begin(), range.end()};
}

std::string converted(std::string_view value, std::int64_t factor) {
  if (factor == 1) return std::string(value);
  return std::to_string(parse_integer(trim(value), INT32_MIN, INT32_MAX).value_or(0) * factor);
}

template <class Map>
std::optional<EffectiveConfig> from_layer(const Map* layer, std::span<const DefaultFromBroker> names,
                                          ConfigSource source) {
  if (layer == nullptr) return std::nullopt;
  for (const auto& synonym : names) {
    const auto at = layer->find(std::string(synonym.broker_key));
    if (at != layer->end()) return EffectiveConfig{converted(at->second, synonym.factor), source};
  }
  return std::nullopt;
}

const ConfigKey& known_key(std::string_view name) { return *find_key(topic_keys, name); }

}  // namespace

std::span<const ConfigKey> topic_config_keys() { return topic_keys; }

std::string_view broker_synonym_of_topic_config(std::string_view name) {
  const auto names = synonyms_of(name);
  return names.empty() ? std::string_view{} : names.front().broker_key;
}

EffectiveConfig effective_topic_config(const ConfigKey& key, const ConfigMap* topic, const BrokerLayers& layers) {
  if (topic != nullptr) {
    const auto at = topic->find(key.name);
    if (at != topic->end()) return {at->second, ConfigSource::topic};
  }
  const auto names = synonyms_of(key.name);
  if (auto found = from_layer(layers.own_node, names, ConfigSource::dynamic_broker)) return *found;
  if (auto found = from_layer(layers.cluster_default, names, ConfigSource::dynamic_default_broker)) return *found;
  if (auto found = from_layer(layers.statics, names, ConfigSource::static_broker)) return *found;
  if (!key.default_value) return {};
  return {std::string(*key.default_value), ConfigSource::default_value};
}

ElectionConfigs::ElectionConfigs(const BrokerLayers& layers) {
  const auto unclean = effective_topic_config(known_key("unclean.leader.election.enable"), nullptr, layers);
  unclean_election_enabled_ =
      canonical_value(known_key("unclean.leader.election.enable"), unclean.value.value_or("false")) == "true";
}

bool ElectionConfigs::unclean_election_enabled(const ConfigMap* topic) const {
  if (topic == nullptr) return unclean_election_enabled_;
  const auto at = topic->find("unclean.leader.election.enable");
  if (at == topic->end()) return unclean_election_enabled_;
  return canonical_value(known_key("unclean.leader.election.enable"), at->second) == "true";
}

std::int32_t static_min_insync_replicas(const BrokerLayers& layers) {
  if (layers.statics == nullptr) return 1;
  const auto at = layers.statics->find(std::string(min_isr_key));
  return at == layers.statics->end() ? 1 : parse_min_isr(&at->second);
}

}  // namespace hayward::core
