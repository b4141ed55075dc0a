// See group_configs.h.
#include "engine/core/control/configs/group_configs.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>

namespace hayward::core {
namespace {

constexpr auto group_keys = std::to_array<ConfigKey>({
#define KEY(name, type, value, check, internal) {name, ConfigType::type, value, check, internal},
#include "engine/core/control/configs/group_config_keys.inc"
});

constexpr auto group_defaults = std::to_array<DefaultFromBroker>({
#define BROKER_KEY(name, broker_key, factor) {name, broker_key, factor},
#include "engine/base/text.h"
#include "engine/core/control/configs/group_config_keys.inc"
});

// Broker configs that limit the range of a group config.
struct Bounds {
  std::string_view key;
  std::string_view min_key;  // empty: no minimum
  std::string_view max_key;  // empty: no maximum
};
// The bounds are in the order in which Kafka checks them.
// clang-format off
constexpr auto bounds = std::to_array<Bounds>({
    {"consumer.heartbeat.interval.ms", "group.consumer.min.heartbeat.interval.ms", "group.consumer.max.heartbeat.interval.ms"},
    {"consumer.session.timeout.ms", "group.consumer.min.session.timeout.ms", "group.consumer.max.session.timeout.ms"},
    {"consumer.assignment.interval.ms", "group.consumer.min.assignment.interval.ms", "group.consumer.max.assignment.interval.ms"},
    {"share.heartbeat.interval.ms", "group.share.min.heartbeat.interval.ms", "group.share.max.heartbeat.interval.ms"},
    {"share.session.timeout.ms", "group.share.min.session.timeout.ms", "group.share.max.session.timeout.ms"},
    {"share.record.lock.duration.ms", "group.share.min.record.lock.duration.ms", "group.share.max.record.lock.duration.ms"},
    {"share.delivery.count.limit", "group.share.min.delivery.count.limit", "group.share.max.delivery.count.limit"},
    {"share.partition.max.record.locks", "group.share.min.partition.max.record.locks", "group.share.max.partition.max.record.locks"},
    {"share.assignment.interval.ms", "group.share.min.assignment.interval.ms", "group.share.max.assignment.interval.ms"},
    {"streams.heartbeat.interval.ms", "group.streams.min.heartbeat.interval.ms", "group.streams.max.heartbeat.interval.ms"},
    {"streams.session.timeout.ms", "group.streams.min.session.timeout.ms", "group.streams.max.session.timeout.ms"},
    {"streams.num.standby.replicas", "", "group.streams.max.standby.replicas"},
    {"streams.assignment.interval.ms", "group.streams.min.assignment.interval.ms", "group.streams.max.assignment.interval.ms"},
    {"streams.task.offset.interval.ms", "group.streams.min.task.offset.interval.ms", ""},
    {"streams.num.warmup.replicas", "", "group.streams.max.warmup.replicas"},
});
// clang-format on

std::int64_t effective_number(std::string_view name, const ConfigMap& proposed, const BrokerLayers& layers) {
  return parse_integer(trim(effective_group_config(*find_key(group_keys, name), &proposed, layers).value_or("")))
      .value_or(0);
}

// Like Kafka, this only checks configs that are set for the group, not the defaults.
std::optional<std::string> check_bounds(const ConfigMap& proposed, const BrokerLayers& layers) {
  for (const auto& bound : bounds) {
    if (!proposed.contains(bound.key)) continue;
    const std::int64_t value = effective_number(bound.key, proposed, layers);
    const std::int64_t min = bound.min_key.empty() ? INT64_MIN : broker_integer(layers, bound.min_key);
    const std::int64_t max = bound.max_key.empty() ? INT64_MAX : broker_integer(layers, bound.max_key);
    if (value >= min && value <= max) continue;
    const std::string key(bound.key);
    if (bound.min_key.empty()) return key + " must be less than or equal to " + std::to_string(max);
    if (bound.max_key.empty()) return key + " must be greater than or equal to " + std::to_string(min);
    return key + " must be in the range " + std::to_string(min) + " to " + std::to_string(max) + " inclusive.";
  }
  return std::nullopt;
}

// group.streams.assignors lists the built-in assignor and classes. A group chooses a class by the name that the class
// gives itself, which only Java can know. So with such a class, any name passes that does not belong to another entry.
std::optional<std::string> check_assignor(const ConfigMap& proposed, const BrokerLayers& layers) {
  constexpr std::string_view built_in = "sticky";
  constexpr std::string_view built_in_class = "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor";
  const auto at = proposed.find("streams.assignor.name");
  if (at == proposed.end()) return std::nullopt;
  const std::string_view name = trim(at->second);
  auto entries = split_list(broker_value(layers, "group.streams.assignors").value_or(""));
  const bool is_listed = std::ranges::find(entries, name) != entries.end();
  std::ranges::replace(entries, built_in_class, built_in);
  const auto built_ins = static_cast<std::size_t>(std::ranges::count(entries, built_in));
  const bool has_own_class = entries.size() > built_ins;
  // A class without a package may well give itself its own name.
  if (name == built_in ? built_ins > 0 : has_own_class && !name.empty() && !(is_listed && name.contains('.')))
    return std::nullopt;
  for (std::string_view& entry : entries) {
    if (entry != built_in) entry = "<the name that a class gives itself>";
  }
  return "streams.assignor.name '" + std::string(name) +
         "' is not a registered task assignor. Registered assignors are: [" + joined(entries) + "].";
}

std::optional<std::string> check_session(const std::string& group_type, const ConfigMap& proposed,
                                         const BrokerLayers& layers) {
  const std::string session = group_type + ".session.timeout.ms";
  const std::string heartbeat = group_type + ".heartbeat.interval.ms";
  if (!proposed.contains(session) && !proposed.contains(heartbeat)) return std::nullopt;
  if (effective_number(session, proposed, layers) > effective_number(heartbeat, proposed, layers)) return std::nullopt;
  return session + " must be greater than " + heartbeat;
}

std::optional<std::string> check_distinct_tags(const ConfigMap& proposed) {
  const auto at = proposed.find("streams.rack.aware.assignment.tags");
  if (at == proposed.end()) return std::nullopt;
  const auto tags = split_list(at->second);
  if (std::set<std::string_view>(tags.begin(), tags.end()).size() == tags.size()) return std::nullopt;
  return "streams.rack.aware.assignment.tags must not contain duplicate tag keys.";
}

std::optional<std::string> check_dead_letter_topic(const ConfigMap& proposed) {
  const auto at = proposed.find("errors.deadletterqueue.topic.name");
  if (at == proposed.end() || !trim(at->second).starts_with("__")) return std::nullopt;
  return "errors.deadletterqueue.topic.name: DLQ topic name must not start with '__'";
}

}  // namespace

std::span<const ConfigKey> group_config_keys() { return group_keys; }

std::string_view broker_synonym_of_group_config(std::string_view name) {
  const auto at = std::ranges::lower_bound(group_defaults, name, {}, &DefaultFromBroker::name);
  return at != group_defaults.end() && at->name == name ? at->broker_key : std::string_view{};
}

std::optional<std::string> effective_group_config(const ConfigKey& key, const ConfigMap* group,
                                                  const BrokerLayers& layers) {
  if (group != nullptr) {
    const auto at = group->find(key.name);
    if (at != group->end()) return at->second;
  }
  const auto synonym = broker_synonym_of_group_config(key.name);
  const auto value = synonym.empty() ? std::nullopt : broker_value(layers, synonym);
  if (value) return std::string(*value);
  return key.default_value ? std::optional(std::string(*key.default_value)) : std::nullopt;
}

std::optional<std::string> validate_group_configs(const ConfigMap& proposed, const BrokerLayers& layers) {
  for (const auto& [name, value] : proposed) {
    if (find_key(group_keys, name) == nullptr) return "Unknown group config name: " + name;
  }
  if (auto error = check_distinct_tags(proposed)) return error;
  for (const auto& [name, value] : proposed) {
    if (auto canonical = canonical_value(*find_key(group_keys, name), value); !canonical) return canonical.error();
  }
  if (auto error = check_bounds(proposed, layers)) return error;
  if (auto error = check_assignor(proposed, layers)) return error;
  for (const char* group_type : {"consumer", "share", "streams"}) {
    if (auto error = check_session(group_type, proposed, layers)) return error;
  }
  return check_dead_letter_topic(proposed);
}

}  // namespace hayward::core
