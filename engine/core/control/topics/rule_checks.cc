// See rule_checks.h.
#include "engine/core/control/topics/rule_checks.h"

#include <algorithm>
#include <string>

#include "engine/base/counted.h"
#include "engine/core/image/image.h"
#include "engine/core/image/min_isr_effects.h"

namespace hayward::core {
namespace {

constexpr std::string_view rule_refusal_prefix = "Refused by ";

bool is_internal_topic(std::string_view topic) {
  return std::ranges::count(internal_topics, topic, &InternalTopic::name) > 0;
}

ApiError refused_by(std::string_view name, const TopicRule& rule, std::string_view topic, std::string_view reason) {
  std::string text(rule_refusal_prefix);
  text.append(name).append("=").append(shortened_rule(rule.value));
  text.append(": topic '").append(topic).append("' ").append(reason).append(".");
  return {ErrorCode::policy_violation, std::move(text)};
}

}  // namespace

const TopicRule* RuleChecks::rule(std::string_view name) {
  auto& known = in_force_[std::ranges::find(topic_rule_keys, name) - topic_rule_keys.begin()];
  TopicRules& rules = context_.topic_rules != nullptr ? *context_.topic_rules : own_rules_;
  if (!known) known = rules.in_force(name, context_.config.static_configs, context_.image.configs());
  return *known;
}

std::optional<ApiError> RuleChecks::check_pattern(std::string_view name, std::string_view topic, bool must_match) {
  const TopicRule* setting = rule(name);
  if (setting == nullptr) return std::nullopt;
  if (!setting->pattern)
    return refused_by(name, *setting, topic, "counts as protected until this invalid pattern is corrected");
  const std::size_t allowed = std::min(steps_left_, max_pattern_steps_per_name);
  std::size_t unused = allowed;
  const std::optional<bool> matches = setting->pattern->matches(topic, unused);
  steps_left_ -= allowed - unused;
  if (matches == must_match) return std::nullopt;
  if (matches) return refused_by(name, *setting, topic, must_match ? "does not match this pattern" : "is protected");
  return refused_by(name, *setting, topic,
                    allowed == max_pattern_steps_per_name
                        ? "cannot be checked, because the pattern needs too many steps for this name"
                        : "was not checked, because the pattern needs too many steps for so many names. Send fewer "
                          "topics in one request");
}

std::optional<ApiError> RuleChecks::check_factor(std::string_view topic, std::size_t factor) {
  const TopicRule* least = rule(min_replication_factor_key);
  if (least == nullptr || factor >= least->number || is_internal_topic(topic)) return std::nullopt;
  return refused_by(min_replication_factor_key, *least, topic,
                    "would have the replication factor " + std::to_string(factor));
}

std::optional<ApiError> RuleChecks::deletion(std::string_view topic) {
  return check_pattern(protected_topics_key, topic, false);
}

std::optional<ApiError> RuleChecks::creation(std::string_view topic, std::size_t partitions, std::size_t factor) {
  if (is_internal_topic(topic)) return std::nullopt;
  if (auto refusal = check_factor(topic, factor)) return refusal;
  if (auto refusal = growth(topic, partitions)) return refusal;
  return check_pattern(topic_name_pattern_key, topic, true);
}

std::optional<ApiError> RuleChecks::growth(std::string_view topic, std::size_t partitions) {
  const TopicRule* most = rule(max_partitions_key);
  if (most == nullptr || partitions <= most->number || is_internal_topic(topic)) return std::nullopt;
  return refused_by(max_partitions_key, *most, topic, "would have " + counted(partitions, "partition"));
}

std::optional<ApiError> RuleChecks::reassignment(std::string_view topic, std::size_t present, std::size_t wanted) {
  return wanted < present ? check_factor(topic, wanted) : std::nullopt;
}

bool is_rule_refusal(std::optional<std::string_view> error_text) {
  return error_text && error_text->starts_with(rule_refusal_prefix);
}

}  // namespace hayward::core
