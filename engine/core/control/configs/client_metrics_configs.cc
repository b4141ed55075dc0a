// See client_metrics_configs.h.
#include "engine/core/control/configs/client_metrics_configs.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "engine/base/patterns/java_syntax.h"

namespace hayward::core {
namespace {

constexpr auto client_metrics_keys = std::to_array<ConfigKey>({
#define KEY(name, type, value, check, internal) {name, ConfigType::type, value, check, internal},
#include "engine/core/control/configs/client_metrics_config_keys.inc"
});

constexpr std::int64_t min_interval_ms = 100;
constexpr std::int64_t max_interval_ms = 3'600'000;

constexpr std::array<std::string_view, 6> match_names = {"client_instance_id",    "client_id",
                                                         "client_software_name",  "client_software_version",
                                                         "client_source_address", "client_source_port"};

// Finds the most common errors in a regular expression: unbalanced brackets, a quantifier without an expression before
// it, and a backslash at the end. A Java controller compiles the whole expression. We leave that to the brokers.
bool is_plausible_regex(std::string_view text) {
  int groups = 0;
  int classes = 0;  // they can be nested
  bool nothing_to_repeat = true;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\' && ++i == text.size()) return false;
    if (classes > 0) {
      classes += c == '[' ? 1 : c == ']' ? -1 : 0;
      continue;
    }
    const bool quantifier = c == '*' || c == '+' || (c == '?' && !(i > 0 && text[i - 1] == '('));
    if (quantifier && nothing_to_repeat) return false;
    nothing_to_repeat = c == '(' || c == '|';
    classes = c == '[' ? 1 : 0;
    groups += c == '(' ? 1 : c == ')' ? -1 : 0;
    if (groups < 0) return false;
  }
  return groups == 0 && classes == 0;
}

bool is_match_pattern(std::string_view entry) {
  const auto equals = entry.find('=');
  if (equals == std::string_view::npos) return false;
  const std::string_view name = trim(entry.substr(0, equals));
  const std::string_view pattern = trim(entry.substr(equals + 1));
  if (pattern.empty() || pattern.find('=') != std::string_view::npos) return false;
  if (std::find(match_names.begin(), match_names.end(), name) == match_names.end()) return false;
  // In quotations and comments, brackets have no meaning. The whole parser knows that, but takes more time.
  constexpr std::size_t longest_parsed = 256;
  return is_plausible_regex(pattern) ||
         (pattern.size() <= longest_parsed && translate_java_pattern(pattern).has_value());
}

}  // namespace

std::span<const ConfigKey> client_metrics_config_keys() { return client_metrics_keys; }

std::optional<ApiError> validate_client_metrics_configs(const ConfigMap& proposed) {
  for (const auto& [name, value] : proposed) {
    if (find_key(client_metrics_keys, name) == nullptr) {
      return invalid_request("Unknown client metrics configuration: " + name);
    }
  }
  for (const auto& [name, value] : proposed) {
    if (auto canonical = canonical_value(*find_key(client_metrics_keys, name), value); !canonical) {
      return invalid_config(canonical.error());
    }
  }
  if (const auto interval = proposed.find("interval.ms"); interval != proposed.end()) {
    const std::int64_t interval_ms = parse_integer(trim(interval->second)).value_or(0);
    if (interval_ms < min_interval_ms || interval_ms > max_interval_ms) {
      return invalid_request("Invalid value " + std::to_string(interval_ms) +
                             " for interval.ms, interval must be between 100 and 3600000 (1 hour)");
    }
  }
  if (const auto match = proposed.find("match"); match != proposed.end()) {
    for (const std::string_view entry : split_list(match->second)) {
      if (!is_match_pattern(entry)) return invalid_config("Illegal client matching pattern: " + std::string(entry));
    }
  }
  return std::nullopt;
}

}  // namespace hayward::core
