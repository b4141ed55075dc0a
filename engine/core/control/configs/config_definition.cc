// See config_definition.h.
#include "engine/core/control/configs/config_definition.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "engine/base/parse_double.h"
#include "engine/base/text.h"
#include "engine/core/control/configs/config_checks.h"

namespace hayward::core {
namespace {

using CanonicalText = std::expected<std::string, std::string>;

CanonicalText canonical_integer(const ConfigKey& key, std::string_view raw) {
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
  std::string_view type = "LONG";
  if (key.type == ConfigType::integer) min = INT32_MIN, max = INT32_MAX, type = "INT";
  if (key.type == ConfigType::short_integer) min = INT16_MIN, max = INT16_MAX, type = "SHORT";
  const auto number = parse_integer(trim(raw), min, max);
  if (!number) return std::unexpected(invalid_value(key, raw, "Not a number of type " + std::string(type)));
  std::string text = std::to_string(*number);
  if (auto error = check_number(key, static_cast<double>(*number), text)) return std::unexpected(std::move(*error));
  return text;
}

CanonicalText canonical_double(const ConfigKey& key, std::string_view raw) {
  const auto number = parse_double(trim(raw));
  if (!number || std::isnan(*number)) return std::unexpected(invalid_value(key, raw, "Not a number of type DOUBLE"));
  std::string text = format_double(*number);
  if (auto error = check_number(key, *number, text)) return std::unexpected(std::move(*error));
  return text;
}

CanonicalText canonical_boolean(const ConfigKey& key, std::string_view raw) {
  std::string text(trim(raw));
  std::ranges::transform(text, text.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  if (text == "true" || text == "false") return text;
  return std::unexpected(invalid_value(key, raw, "Expected value to be either true or false"));
}

CanonicalText canonical_list(const ConfigKey& key, std::string_view raw) {
  auto entries = split_list(raw);
  if (auto error = check_list(key, entries)) return std::unexpected(std::move(*error));
  return joined(entries, ",");
}

}  // namespace

std::expected<std::string, std::string> canonical_value(const ConfigKey& key, std::string_view raw) {
  switch (key.type) {
    case ConfigType::boolean: return canonical_boolean(key, raw);
    case ConfigType::integer:
    case ConfigType::short_integer:
    case ConfigType::long_integer: return canonical_integer(key, raw);
    case ConfigType::floating: return canonical_double(key, raw);
    case ConfigType::list: return canonical_list(key, raw);
    case ConfigType::string:
    case ConfigType::class_name:
    case ConfigType::password:
    case ConfigType::unknown: break;
  }
  const std::string_view text = trim(raw);
  if (auto error = check_string(key, text)) return std::unexpected(std::move(*error));
  return std::string(text);
}

const ConfigKey* find_key(std::span<const ConfigKey> sorted, std::string_view name) {
  const auto at = std::lower_bound(sorted.begin(), sorted.end(), name,
                                   [](const ConfigKey& key, std::string_view wanted) { return key.name < wanted; });
  return at != sorted.end() && at->name == name ? &*at : nullptr;
}

std::vector<std::string_view> split_list(std::string_view text) {
  std::vector<std::string_view> entries;
  text = trim(text);
  if (text.empty()) return entries;
  while (true) {
    const auto comma = text.find(',');
    entries.push_back(trim(text.substr(0, comma)));
    if (comma == std::string_view::npos) return entries;
    text.remove_prefix(comma + 1);
  }
}

std::string format_double(double value) {
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const double magnitude = std::abs(value);
  const bool plain = magnitude == 0 || (magnitude >= 1e-3 && magnitude < 1e7);
  char buffer[64];
  const auto format = plain ? std::chars_format::fixed : std::chars_format::scientific;
  const auto end = std::to_chars(buffer, buffer + sizeof buffer, value, format).ptr;
  std::string text(buffer, end);
  const auto exponent_at = text.find('e');
  std::string mantissa = text.substr(0, exponent_at);
  if (mantissa.find('.') == std::string::npos) mantissa += ".0";
  if (exponent_at == std::string::npos) return mantissa;
  const auto exponent = parse_integer(std::string_view(text).substr(exponent_at + 1));
  return mantissa + 'E' + std::to_string(exponent.value_or(0));
}

}  // namespace hayward::core
