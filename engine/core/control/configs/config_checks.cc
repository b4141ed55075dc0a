// See config_checks.h.
#include "engine/core/control/configs/config_checks.h"

#include <algorithm>
#include <set>

#include "engine/base/text.h"

namespace hayward::core {
namespace {

bool is_digits(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

bool contains(std::string_view allowed, std::string_view wanted) {
  const auto entries = split_list(allowed);
  return std::find(entries.begin(), entries.end(), wanted) != entries.end();
}

// Accepts partition:broker. Also accepts an empty entry, because Kafka allows a comma at the end of the list.
bool is_throttled_replica(std::string_view entry) {
  if (entry.empty()) return true;
  const auto colon = entry.find(':');
  return colon != std::string_view::npos && is_digits(entry.substr(0, colon)) && is_digits(entry.substr(colon + 1));
}

bool is_throttled_list(const std::vector<std::string_view>& entries) {
  return std::ranges::all_of(entries, is_throttled_replica) || joined(entries, "") == "*";
}

void remove_duplicates(std::vector<std::string_view>& entries) {
  std::set<std::string_view> seen;
  std::erase_if(entries, [&](std::string_view entry) { return !seen.insert(entry).second; });
}

// Removes the parts of a duration, such as "5H" or "1.5S", from the front of `text`. Their units must have the same
// order as in `units`. Returns false if there is no part, or if a part is invalid.
bool take_components(std::string_view& text, std::string_view units) {
  bool any = false;
  while (!text.empty() && !units.empty()) {
    std::size_t at = text.front() == '+' ? 1 : 0;  // a '+' is allowed, but a '-' is not
    const std::size_t digits = at;
    while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
    if (at == digits || at - digits > 10) return false;
    const bool fraction = at < text.size() && text[at] == '.';
    if (fraction) {
      const std::size_t start = ++at;
      while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
      if (at - start > 9) return false;
    }
    if (at == text.size()) return false;
    const char unit = text[at] >= 'a' ? static_cast<char>(text[at] - 32) : text[at];
    const auto where = units.find(unit);
    if (where == std::string_view::npos || (fraction && unit != 'S')) return false;
    units.remove_prefix(where + 1);
    text.remove_prefix(at + 1);
    any = true;
    if (!text.empty() && (text.front() == 'T' || text.front() == 't')) break;
  }
  return any;
}

// Whether `text` is an ISO 8601 duration that is not negative: PnDTnHnMn.nS.
bool is_duration(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text.empty() || (text.front() != 'P' && text.front() != 'p')) return false;
  text.remove_prefix(1);
  bool any = false;
  if (!text.empty() && text.front() != 'T' && text.front() != 't') any = take_components(text, "D");
  if (!text.empty() && (text.front() == 'T' || text.front() == 't')) {
    text.remove_prefix(1);
    any = take_components(text, "HMS");
  }
  return any && text.empty();
}

bool is_offset_reset(std::string_view text) {
  constexpr std::string_view by_duration = "by_duration:";
  if (text == "earliest" || text == "latest") return true;
  return text.starts_with(by_duration) && is_duration(text.substr(by_duration.size()));
}

}  // namespace

std::string invalid_value(const ConfigKey& key, std::string_view value, std::string_view reason) {
  std::string text = "Invalid value ";
  return text.append(value).append(" for configuration ").append(key.name).append(": ").append(reason);
}

std::optional<std::string> check_number(const ConfigKey& key, double number, std::string_view text) {
  const ConfigCheck& check = key.check;
  const bool too_small = number < static_cast<double>(check.min);
  const bool too_large = number > static_cast<double>(check.max);
  if (!too_small && !too_large) return std::nullopt;
  if (check.kind == ConfigCheck::Kind::range_or_minus_one) {
    if (number == -1) return std::nullopt;
    return invalid_value(
        key, text,
        "Value must be between " + std::to_string(check.min) + " and " + std::to_string(check.max) + " or equal to -1");
  }
  if (check.kind != ConfigCheck::Kind::range) return std::nullopt;
  if (too_small) return invalid_value(key, text, "Value must be at least " + std::to_string(check.min));
  return invalid_value(key, text, "Value must be no more than " + std::to_string(check.max));
}

std::optional<std::string> check_string(const ConfigKey& key, std::string_view text) {
  if (key.check.kind == ConfigCheck::Kind::one_of && !contains(key.check.allowed, text)) {
    return invalid_value(key, text, "String must be one of: " + joined(split_list(key.check.allowed)));
  }
  if (key.check.kind == ConfigCheck::Kind::offset_reset && !is_offset_reset(text)) {
    std::string reason = "Invalid value `";
    reason.append(text).append("` for configuration ").append(key.name);
    reason += ". The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.";
    return invalid_value(key, text, reason);
  }
  return std::nullopt;
}

std::optional<std::string> check_list(const ConfigKey& key, std::vector<std::string_view>& entries) {
  const ConfigCheck::Kind kind = key.check.kind;
  if (kind == ConfigCheck::Kind::throttled_replicas && !is_throttled_list(entries)) {
    return invalid_value(key, "[" + joined(entries) + "]",
                         std::string(key.name) +
                             " must be the literal '*' or a list of replicas in the following format: "
                             "[partitionId]:[brokerId],[partitionId]:[brokerId],...");
  }
  if (kind != ConfigCheck::Kind::list_of && kind != ConfigCheck::Kind::distinct_list) return std::nullopt;
  remove_duplicates(entries);
  for (const std::string_view entry : entries) {
    if (entry.empty()) return "Configuration '" + std::string(key.name) + "' values must not be empty.";
    if (kind == ConfigCheck::Kind::list_of && !contains(key.check.allowed, entry)) {
      return invalid_value(key, entry, "String must be one of: " + joined(split_list(key.check.allowed)));
    }
  }
  return std::nullopt;
}

}  // namespace hayward::core
