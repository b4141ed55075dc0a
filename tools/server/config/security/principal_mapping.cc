#include "tools/server/config/security/principal_mapping.h"

#include <cctype>
#include <cstdint>
#include <utility>

#include "engine/base/unicode.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view rule_prefix = "RULE:", default_rule = "DEFAULT";

// Returns the position of the next '/' without a backslash before it; npos if there is none.
std::size_t find_slash(std::string_view text, std::size_t from) {
  while (from < text.size() && text[from] != '/') from += text[from] == '\\' ? 2 : 1;
  return from < text.size() ? from : std::string_view::npos;
}

// Returns the length of the first rule in `text`. The rule ends at the first comma after its pattern and replacement,
// which may contain commas themselves.
std::size_t rule_length(std::string_view text) {
  std::size_t from = 0;
  if (text.starts_with(rule_prefix)) {
    const auto pattern_end = find_slash(text, rule_prefix.size());
    const auto replacement_end =
        pattern_end == std::string_view::npos ? pattern_end : find_slash(text, pattern_end + 1);
    if (replacement_end != std::string_view::npos) from = replacement_end;
  }
  return std::min(text.find(',', from), text.size());
}

std::unexpected<std::string> invalid_rule(std::string_view rule, std::string_view unmatched) {
  return std::unexpected("Invalid rule: `" + std::string(rule) + "`, unmatched substring: `" + std::string(unmatched) +
                         "`");
}

// Writes a backslash before each reference to a group that the pattern does not have, so that this reference stays
// plain text, as in Kafka. For example, if the pattern has one group, "$4" stays "$4" in the user name, and "$12" means
// group 1, followed by the digit 2. If the pattern has no groups, this function changes nothing, as in Kafka. It also
// has a bug of Kafka: it forgets that each inserted backslash moves the rest of the text, so it inserts the next
// backslash too early.
std::expected<std::string, std::string> escape_missing_groups(std::string_view replacement, int group_count) {
  std::string escaped(replacement);
  if (group_count == 0) return escaped;
  for (std::size_t i = 0; i + 1 < replacement.size(); ++i) {
    std::size_t end = i + 1;
    while (end < replacement.size() && std::isdigit(static_cast<unsigned char>(replacement[end]))) ++end;
    if (replacement[i] != '$' || end == i + 1) continue;
    const std::string_view digits = replacement.substr(i + 1, end - i - 1);
    if (digits.front() != '0') {
      auto group = parse_integer(digits);
      if (!group || *group > INT32_MAX) return std::unexpected("For input string: \"" + std::string(digits) + "\"");
      while (*group > group_count && *group >= 10) *group /= 10;
      if (*group > group_count) escaped.insert(i, 1, '\\');
    }
    i = end - 1;
  }
  return escaped;
}

}  // namespace

std::expected<void, std::string> PrincipalMapping::add_rule(std::string_view text, std::vector<Rule>& rules) {
  if (text.starts_with(default_rule)) {
    if (text != default_rule) return invalid_rule(text, text.substr(default_rule.size()));
    rules.emplace_back();
    return {};
  }
  const auto pattern_end =
      text.starts_with(rule_prefix) ? find_slash(text, rule_prefix.size()) : std::string_view::npos;
  const auto replacement_end = pattern_end == std::string_view::npos ? pattern_end : find_slash(text, pattern_end + 1);
  if (replacement_end == std::string_view::npos) return invalid_rule(text, text);
  Rule rule;
  std::string_view flag = text.substr(replacement_end + 1);
  if (flag.starts_with('L')) rule.result = Case::lower;
  if (flag.starts_with('U')) rule.result = Case::upper;
  if (rule.result != Case::keep) flag.remove_prefix(1);
  if (!flag.empty()) return invalid_rule(text, flag);
  auto pattern = JavaPattern::compile(text.substr(rule_prefix.size(), pattern_end - rule_prefix.size()));
  if (!pattern) return std::unexpected("Invalid rule: `" + std::string(text) + "`: " + pattern.error());
  rule.pattern = std::move(*pattern);
  rule.replacement = text.substr(pattern_end + 1, replacement_end - pattern_end - 1);
  rules.push_back(std::move(rule));
  return {};
}

std::expected<PrincipalMapping, std::string> PrincipalMapping::parse(std::string_view rules) {
  PrincipalMapping mapping;
  for (rules = trim(rules); !rules.empty();) {
    rules = trim(rules);
    const std::size_t length = rule_length(rules);
    const std::string_view rule = trim(rules.substr(0, length));
    rules.remove_prefix(std::min(length + 1, rules.size()));
    if (rule.empty()) continue;
    if (const auto added = add_rule(rule, mapping.rules_); !added) return std::unexpected(added.error());
  }
  return mapping;
}

std::expected<std::string, std::string> PrincipalMapping::apply(std::string_view distinguished_name) const {
  for (const Rule& rule : rules_) {
    if (!rule.pattern) return std::string(distinguished_name);
    const auto matches = rule.pattern->try_match(distinguished_name);
    if (!matches) return std::unexpected(matches.error());
    if (!*matches) continue;
    const auto replacement = escape_missing_groups(rule.replacement, rule.pattern->group_count());
    if (!replacement) return replacement;
    const auto name = rule.pattern->replace_all(distinguished_name, *replacement);
    if (!name || rule.result == Case::keep) return name;
    return rule.result == Case::lower ? to_lower(*name) : to_upper(*name);
  }
  return std::unexpected("No rules apply to " + std::string(distinguished_name));
}

}  // namespace hayward::config
