// See topic_rules.h.
#include "engine/core/control/configs/topic_rules.h"

#include <algorithm>
#include <utility>

#include "engine/base/parse_number.h"
#include "engine/base/patterns/topic_pattern.h"
#include "engine/base/secret_parts.h"
#include "engine/base/text.h"
#include "engine/core/control/configs/own_configs.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/control/configs/topic_matches.h"
#include "engine/core/image/walk_budget.h"
#include "schemas/runtime/assert.h"

namespace hayward::core {
namespace {

constexpr std::size_t max_shown_rules = 20;
constexpr std::size_t max_searched_configs = 5000;

ShownTopicRule obeyed_rule(std::string_view name, const TopicRule& rule, const char* source) {
  return {std::string(name),
          rule.value,
          source,
          rule.mistake.empty() ? "" : "is probably a mistake: " + rule.mistake,
          true,
          rule.pattern ? std::optional(rule.last_count.value_or(rule.running_count)) : std::nullopt};
}

void show_if_faulty(std::string_view broker, std::string_view name, std::string_view value,
                    std::vector<ShownTopicRule>& shown) {
  if (broker.empty() && is_topic_rule(name)) return;
  const auto fault = find_own_config_fault(broker, name, value);
  if (!fault) return;
  // The value of an unknown config could be a secret.
  shown.push_back({shortened_rule(name),
                   is_topic_rule(name) || is_switch(name) ? shortened_rule(value) : std::string(hidden_text),
                   broker.empty() ? "cluster" : "broker " + shortened_rule(broker), fault->problem()});
}

void show_configs_without_effect(const Configs& configs, std::vector<ShownTopicRule>& shown) {
  WalkBudget budget(max_searched_configs);
  auto resource = configs.all().lower_bound({ConfigResourceType::broker, ""});
  for (; !budget.spent() && resource != configs.all().end(); ++resource) {
    const auto& [owner, entries] = *resource;
    if (owner.type != ConfigResourceType::broker) return;
    budget.charge(2);
    for (const std::string_view prefix : {"hayward", "Hayward", "HAYWARD"}) {
      for (auto at = entries.lower_bound(prefix); at != entries.end() && at->first.starts_with(prefix); ++at) {
        if (budget.spent() || shown.size() >= max_shown_rules) return;
        budget.charge(1);
        show_if_faulty(owner.name, at->first, at->second, shown);
      }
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
    if (auto read = TopicPattern::read(rule.value)) {
      rule.pattern = std::move(read->pattern);
      rule.mistake = std::move(read->mistake);
      rule.is_clearly_wrong = read->is_clearly_wrong;
    } else {
      rule.error = shortened_rule(read.error());
    }
  }
  return rule;
}

TopicRules::Sources& TopicRules::update(std::string_view name, const FileSettings& file, const Configs& configs) {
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
      shown.push_back(obeyed_rule(name, *stored, "cluster"));
    } else if (stored) {
      const std::string effect = name == protected_topics_key ? "no topic can be deleted" : "it is ignored";
      shown.push_back({std::string(name), shortened_rule(stored->value), "cluster",
                       "is invalid, so " + effect + ": " + stored->error});
    }
    if (sources.file && holding == &*sources.file) shown.push_back(obeyed_rule(name, *holding, "file"));
  }
  show_configs_without_effect(configs, shown);
  return shown;
}

void TopicRules::count_more(const FileSettings& file, const Configs& configs, const Topics& topics) {
  for (const std::string_view name : topic_rule_keys) {
    const TopicRule* holding = in_force(name, file, configs);
    if (holding == nullptr || !holding->pattern) continue;
    Sources& sources = update(name, file, configs);
    TopicRule& rule = sources.file && holding == &*sources.file ? *sources.file : *sources.cluster;
    count_matches(*rule.pattern, topics, {}, rule.running_count);
    if (!rule.running_count.next) rule.last_count = std::exchange(rule.running_count, {});
  }
}

bool is_topic_rule(std::string_view name) { return std::ranges::find(topic_rule_keys, name) != topic_rule_keys.end(); }

std::string shortened_rule(std::string_view value) {
  std::size_t size = 200;
  if (value.size() <= size) return std::string(value);
  while (size > 0 && (value[size] & 0xC0) == 0x80) --size;  // do not cut a character
  return std::string(value.substr(0, size)) + "...";
}

}  // namespace hayward::core
