// See own_configs.h.
#include "engine/core/control/configs/own_configs.h"

#include <algorithm>

#include "engine/base/text.h"
#include "engine/core/control/configs/switches.h"
#include "engine/core/control/configs/topic_rules.h"
#include "engine/core/marks.h"

namespace hayward::core {
namespace {

// `word` is in lower case.
bool equals_in_any_case(std::string_view text, std::string_view word) {
  return std::ranges::equal(text, word, {}, [](char c) { return is_letter(c) ? static_cast<char>(c | 0x20) : c; });
}

bool is_mark(std::string_view name) {
  if (!name.starts_with(moving_mark)) return marked_broker(drain_mark, name) || marked_broker(demote_mark, name);
  return name == moving_mark || name[moving_mark.size()] == '.';
}

std::string why_name_is_unknown(std::string_view name) {
  if (resembles_mark(name))
    return "a mark has the id of one broker at the end of its name, as in hayward.drain.3=true or "
           "hayward.demote.3=true";
  const std::string known = joined(topic_rule_keys);
  // It has no "s." at its end, so that it also finds the misspelt hayward.topic.protected.
  if (name.starts_with("hayward.topic")) return "Hayward has no such setting, only " + known;
  return "Hayward reads its other settings only from the controller's server.properties. At run time, it takes " +
         known + ", " + std::string(crash_detection_key) + " and " + std::string(fast_failover_key);
}

std::optional<OwnConfigFault> fault_of_value(std::string_view name, std::string_view value) {
  using enum OwnConfigFault::Kind;
  if (is_switch(name)) {
    const auto reason = why_switch_is_invalid(name, value);
    return reason ? std::optional(OwnConfigFault{invalid, *reason}) : std::nullopt;
  }
  if (is_topic_rule(name)) {
    const TopicRule rule = TopicRule::parse(name, value);
    if (!rule.error.empty()) return OwnConfigFault{invalid, rule.error};
    return rule.mistake.empty() ? std::nullopt
                                : std::optional(OwnConfigFault{mistake, rule.mistake, rule.is_clearly_wrong});
  }
  if (name.starts_with(moving_mark)) return std::nullopt;
  for (const std::string_view no : {"false", "no", "off", "0"}) {
    if (equals_in_any_case(trim(value), no))
      return OwnConfigFault{mistake, "A mark holds whatever its value is. To remove the mark, delete the config"};
  }
  return std::nullopt;
}

}  // namespace

std::string OwnConfigFault::problem() const {
  if (kind == Kind::no_effect) return "has no effect: " + reason;
  return (kind == Kind::invalid ? "is invalid, so it is ignored: " : "is probably a mistake: ") + reason;
}

std::string OwnConfigFault::refusal(std::string_view name, std::string_view value) const {
  if (kind == Kind::no_effect) return shortened_rule(name) + " would have no effect: " + reason;
  return "Invalid value " + shortened_rule(trim(value)) + " for configuration " + std::string(name) + ": " + reason;
}

bool is_own_config(std::string_view name) {
  constexpr std::string_view of_listener = "listener.name.", own = "hayward";
  name = trim(name);
  if (name.starts_with(of_listener)) name.remove_prefix(name.find('.', of_listener.size()) + 1);
  return name.size() > own.size() && equals_in_any_case(name.substr(0, own.size()), own) &&
         std::string_view("._-").contains(name[own.size()]);
}

bool resembles_mark(std::string_view name) {
  return name.starts_with("hayward.drain") || name.starts_with("hayward.demote") || name.starts_with(moving_mark);
}

std::optional<OwnConfigFault> find_own_config_fault(std::string_view broker, std::string_view name,
                                                    std::string_view value) {
  constexpr auto no_effect = OwnConfigFault::Kind::no_effect;
  if (!is_own_config(name)) return std::nullopt;
  if (!is_topic_rule(name) && !is_switch(name) && !is_mark(name))
    return OwnConfigFault{no_effect, why_name_is_unknown(name)};
  if (!broker.empty())
    return OwnConfigFault{no_effect,
                          "it works only as a cluster-wide config (--entity-default), and not for one broker"};
  return fault_of_value(name, value);
}

}  // namespace hayward::core
