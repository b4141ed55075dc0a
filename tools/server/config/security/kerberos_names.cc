#include "tools/server/config/security/kerberos_names.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "engine/base/unicode.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

// Reads a rule from left to right.
class Cursor {
 public:
  explicit Cursor(std::string_view text) : rest_(text) {}

  bool skip(std::string_view expected) {
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(expected.size());
    return true;
  }
  // Returns the text before the next `end`, and continues after this `end`. Returns nullopt if the rest of the rule
  // does not contain `end`.
  std::optional<std::string> until(char end) {
    const auto at = rest_.find(end);
    if (at == std::string_view::npos) return std::nullopt;
    std::string text(rest_.substr(0, at));
    rest_.remove_prefix(at + 1);
    return text;
  }
  std::string_view rest() const { return rest_; }

 private:
  std::string_view rest_;
};

std::expected<std::optional<JavaPattern>, std::string> compile(const std::optional<std::string>& pattern) {
  if (!pattern) return std::nullopt;
  auto compiled = JavaPattern::compile(*pattern);
  if (!compiled) return std::unexpected(compiled.error());
  return std::move(*compiled);
}

// Replaces $0, $1, ... by `values`.
std::expected<std::string, std::string> fill(std::string_view format, const std::vector<std::string>& values) {
  std::string filled;
  while (!format.empty()) {
    const auto dollar = std::min(format.find('$'), format.size());
    filled += format.substr(0, dollar);
    format.remove_prefix(dollar);
    if (format.empty()) break;
    const auto digits = std::min(format.find_first_not_of("0123456789", 1), format.size()) - 1;
    const auto index = parse_integer(format.substr(1, digits));
    if (!index || *index >= static_cast<std::int64_t>(values.size())) {
      return std::unexpected("index " + std::string(format.substr(1, digits)) + " is outside of the valid range 0 to " +
                             std::to_string(values.size() - 1));
    }
    filled += values[static_cast<std::size_t>(*index)];
    format.remove_prefix(digits + 1);
  }
  return filled;
}

}  // namespace

std::expected<KerberosNames::Rule, std::string> KerberosNames::parse_rule(const std::string& text) {
  const auto invalid = [&](std::string_view reason) {
    return std::unexpected("Invalid rule: `" + text + "`, unmatched substring: `" + std::string(reason) + "`");
  };
  Rule rule;
  rule.text = text;
  Cursor cursor(text);
  if (cursor.skip("DEFAULT"))
    return cursor.rest().empty() ? std::expected<Rule, std::string>(rule) : invalid(cursor.rest());
  if (!cursor.skip("RULE:[")) return std::unexpected("Invalid rule: " + text);
  if (cursor.skip("+") || cursor.skip("-")) return std::unexpected("Invalid rule: " + text);
  const auto parts = parse_integer(cursor.until(':').value_or(""));
  const auto format = cursor.until(']');
  if (!parts || *parts < 0 || *parts > INT32_MAX || !format) return std::unexpected("Invalid rule: " + text);
  rule.parts = static_cast<int>(*parts);
  rule.format = *format;
  std::optional<std::string> pattern, from;
  Cursor ahead = cursor;  // tries to read the next part of the rule; `cursor` moves on only if the part is valid
  if (ahead.skip("(") && (pattern = ahead.until(')'))) cursor = ahead;
  ahead = cursor;
  if (ahead.skip("s/") && (from = ahead.until('/'))) {
    const auto to = ahead.until('/');
    if (!to) return invalid(cursor.rest());
    rule.to = *to;
    rule.repeat = ahead.skip("g");
    cursor = ahead;
  }
  cursor.skip("/");
  if (cursor.skip("L")) rule.result = Case::lower;
  else if (cursor.skip("U")) rule.result = Case::upper;
  if (!cursor.rest().empty()) return invalid(cursor.rest());
  auto compiled_pattern = compile(pattern), compiled_from = compile(from);
  if (!compiled_pattern) return std::unexpected("Invalid rule: `" + text + "`: " + compiled_pattern.error());
  if (!compiled_from) return std::unexpected("Invalid rule: `" + text + "`: " + compiled_from.error());
  rule.pattern = std::move(*compiled_pattern);
  rule.from = std::move(*compiled_from);
  return rule;
}

std::expected<KerberosNames, std::string> KerberosNames::parse(const std::vector<std::string>& rules,
                                                               std::string default_realm) {
  KerberosNames names;
  names.default_realm_ = std::move(default_realm);
  for (const auto& text : rules) {
    auto rule = parse_rule(text);
    if (!rule) return std::unexpected(rule.error());
    names.rules_.push_back(std::move(*rule));
  }
  return names;
}

KerberosNames::Name KerberosNames::apply_rule(const Rule& rule, const std::vector<std::string>& values) const {
  std::string name;
  if (rule.parts < 0) {
    if (values[0] != default_realm_) return std::nullopt;
    name = values[1];
  } else {
    if (static_cast<int>(values.size()) - 1 != rule.parts) return std::nullopt;
    auto filled = fill(rule.format, values);
    if (!filled) return std::unexpected(filled.error());
    const auto matches = rule.pattern ? rule.pattern->try_match(*filled) : std::expected<bool, std::string>(true);
    if (!matches) return std::unexpected(matches.error());
    if (!*matches) return std::nullopt;
    if (rule.from)
      filled = rule.repeat ? rule.from->replace_all(*filled, rule.to) : rule.from->replace_first(*filled, rule.to);
    if (!filled) return std::unexpected(filled.error());
    name = std::move(*filled);
  }
  if (name.find_first_of("/@") != std::string::npos)
    return std::unexpected("Non-simple name " + name + " after auth_to_local rule " + rule.text);
  if (rule.result == Case::keep) return name;
  return rule.result == Case::lower ? to_lower(name) : to_upper(name);
}

std::expected<std::string, std::string> KerberosNames::apply(std::string_view principal) const {
  const auto at = principal.find('@');
  if (at == std::string_view::npos) return std::string(principal);
  std::vector<std::string> values = {std::string(principal.substr(at + 1))};
  const std::string_view local = principal.substr(0, at);
  const auto slash = local.find('/');
  values.emplace_back(local.substr(0, slash));
  if (slash != std::string_view::npos) values.emplace_back(local.substr(slash + 1));
  if (std::ranges::any_of(values, [](const auto& value) { return value.find_first_of("/@") != std::string::npos; }))
    return std::unexpected("Malformed Kerberos name: " + std::string(principal));
  for (const Rule& rule : rules_) {
    auto name = apply_rule(rule, values);
    if (!name) return std::unexpected(name.error());
    if (*name) return std::move(**name);
  }
  return std::unexpected("No rules apply to " + std::string(principal));
}

}  // namespace hayward::config
