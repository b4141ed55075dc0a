// See topic_rules.h.
#include "engine/core/control/configs/topic_rules.h"

#include <algorithm>
#include <utility>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

// It has no "s." at its end, so that it also finds the misspelt hayward.topic.protected.
constexpr std::string_view topic_rule_prefix = "hayward.topic";
constexpr std::size_t max_shown_rules = 20;
constexpr std::size_t max_searched_brokers = 2000;

// Returns why a config that begins with topic_rule_prefix has no effect; nullopt if it has one.
std::optional<std::string> why_without_effect(std::string_view broker, std::string_view name) {
  if (!is_topic_rule(name)) {
    std::string known;
    for (const std::string_view key : topic_rule_keys) known.append(known.empty() ? "" : ", ").append(key);
    return "Hayward has no such setting, only " + known;
  }
  if (broker.empty()) return std::nullopt;
  return "it works only as a cluster-wide config (--entity-default), and not for one broker";
}

void show_configs_without_effect(const Configs& configs, std::vector<ShownTopicRule>& shown) {
  auto resource = configs.all().lower_bound({ConfigResourceType::broker, ""});
  for (std::size_t i = 0; i < max_searched_brokers && resource != configs.all().end(); ++i, ++resource) {
    const auto& [owner, entries] = *resource;
    if (owner.type != ConfigResourceType::broker) return;
    for (auto at = entries.lower_bound(topic_rule_prefix); at != entries.end(); ++at) {
      if (!at->first.starts_with(topic_rule_prefix) || shown.size() >= max_shown_rules) break;
      const auto why = why_without_effect(owner.name, at->first);
      if (!why) continue;
      // The value of an unknown config could be a secret.
      shown.push_back({shortened_rule(at->first), is_topic_rule(at->first) ? shortened_rule(at->second) : "[hidden]",
                       owner.name.empty() ? "cluster" : "broker " + shortened_rule(owner.name),
                       "has no effect: " + *why});
    }
  }
}

}  // namespace

TopicRule TopicRule::parse(std::string_view name, std::string_view text) {
  TopicRule rule;
  rule.value = trim(text);
  if (name == min_replication_factor_key || name == max_partitions_key) {
    const std::int64_t most = name == max_partitions_key ? INT32_MAX : INT16_MAX;
    if (const auto parsed = parse_integer(rule.value, 0, most)) rule.number = static_cast<std::size_t>(*parsed);
    else rule.error = "Expected a number from 0 to " + std::to_string(most);
  } else if (!rule.value.empty()) {
    if (auto compiled = BoundedPattern::compile(rule.value)) rule.pattern = std::move(*compiled);
    else rule.error = shortened_rule(compiled.error());
  }
  return rule;
}

const TopicRules::Sources& TopicRules::update(std::string_view name, const FileSettings& file, const Configs& configs) {
  HAYWARD_ASSERT(is_topic_rule(name), "the caller names one of the four settings");
  Sources& sources = sources_[std::ranges::find(topic_rule_keys, name) - topic_rule_keys.begin()];
  const auto follow = [&](std::optional<TopicRule>& kept, const std::string* value) {
    if (value == nullptr) kept.reset();
    else if (!kept || kept->value != trim(*value)) kept = TopicRule::parse(name, *value);
  };
  const auto in_file = file.find(std::string(name));
  follow(sources.file, in_file == file.end() ? nullptr : &in_file->second);
  follow(sources.cluster, configs.value(ConfigResourceType::broker, "", name));
  return sources;
}

const TopicRule* TopicRules::in_force(std::string_view name, const FileSettings& file, const Configs& configs) {
  const Sources& sources = update(name, file, configs);
  for (const auto* rule : {&sources.cluster, &sources.file}) {
    if (!rule->has_value()) continue;
    if ((*rule)->error.empty()) return (*rule)->is_on() ? &**rule : nullptr;
    if (name == protected_topics_key) return &**rule;
  }
  return nullptr;
}

std::vector<ShownTopicRule> TopicRules::show(const FileSettings& file, const Configs& configs) {
  std::vector<ShownTopicRule> shown;
  for (const std::string_view name : topic_rule_keys) {
    const TopicRule* holding = in_force(name, file, configs);
    const Sources& sources = update(name, file, configs);
    if (const auto& stored = sources.cluster; stored && stored->error.empty()) {
      shown.push_back({std::string(name), stored->value, "cluster", ""});
    } else if (stored) {
      const std::string effect = name == protected_topics_key ? "no topic can be deleted" : "it is ignored";
      shown.push_back({std::string(name), shortened_rule(stored->value), "cluster",
                       "is invalid, so " + effect + ": " + stored->error});
    }
    if (sources.file && holding == &*sources.file) shown.push_back({std::string(name), holding->value, "file", ""});
  }
  show_configs_without_effect(configs, shown);
  return shown;
}

bool is_topic_rule(std::string_view name) { return std::ranges::find(topic_rule_keys, name) != topic_rule_keys.end(); }

std::optional<std::string> check_topic_rule(std::string_view broker, std::string_view name, std::string_view value) {
  if (!name.starts_with(topic_rule_prefix)) return std::nullopt;
  if (const auto why = why_without_effect(broker, name)) return shortened_rule(name) + " would have no effect: " + *why;
  const TopicRule rule = TopicRule::parse(name, value);
  if (rule.error.empty()) return std::nullopt;
  return "Invalid value " + shortened_rule(rule.value) + " for configuration " + std::string(name) + ": " + rule.error;
}

std::string shortened_rule(std::string_view value) {
  std::size_t size = 200;
  if (value.size() <= size) return std::string(value);
  while (size > 0 && (value[size] & 0xC0) == 0x80) --size;  // do not cut a character
  return std::string(value.substr(0, size)) + "...";
}

}  // namespace hayward::core
