// Applies the protection and the rules for topics (control/configs/topic_rules.h) to the items of one request.
//
// A rule can be younger than a topic that breaks it, and must not stop the repair of that topic. So only a change that
// makes a topic worse is refused. Kafka's internal topics are exempt from the three rules, because brokers create them
// when a client first needs them, and that client would only see a timeout.
// Runs on shard 0.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "engine/core/control/configs/topic_matches.h"
#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/control/request/api_error.h"
#include "engine/core/control/request/context.h"

namespace hayward::core {

class RuleChecks {
 public:
  explicit RuleChecks(const HandlerContext& context) : context_(context) {}

  // Each function returns POLICY_VIOLATION, or nullopt if the change is allowed.
  std::optional<ApiError> deletion(std::string_view topic);
  std::optional<ApiError> creation(std::string_view topic, std::size_t partitions, std::size_t factor);
  std::optional<ApiError> growth(std::string_view topic, std::size_t partitions);
  // `present` is the replication factor before the change, and `wanted` the one after it.
  std::optional<ApiError> reassignment(std::string_view topic, std::size_t present, std::size_t wanted);
  // The limit for the work of patterns bounds one step, so a request that is handled in steps renews it for each.
  void begin_step() { steps_left_ = max_pattern_steps_per_request; }

 private:
  const TopicRule* rule(std::string_view name);
  std::optional<ApiError> check_factor(std::string_view topic, std::size_t factor);
  std::optional<ApiError> check_pattern(std::string_view name, std::string_view topic, bool must_match);

  const HandlerContext& context_;
  TopicRules own_rules_;  // for a context that keeps none
  // The settings that were looked up. The image does not change during a request.
  std::array<std::optional<const TopicRule*>, topic_rule_keys.size()> in_force_;
  std::size_t steps_left_ = max_pattern_steps_per_request;
};

// Limits also answer with POLICY_VIOLATION. Returns whether this is the error text of one of the checks above.
bool is_rule_refusal(std::optional<std::string_view> error_text);

}  // namespace hayward::core
