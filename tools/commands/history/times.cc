// See times.h. The C library reads the dates and knows the time zones.
#include "tools/commands/history/times.h"

#include <array>
#include <cctype>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <set>
#include <string>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools::history {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool take(std::string_view& text, std::string_view word) {
  if (!text.starts_with(word)) return false;
  text = trim(text.substr(word.size()));
  return true;
}

std::string_view take_while(std::string_view& text, const auto& fits) {
  const auto size = static_cast<std::size_t>(std::ranges::find_if_not(text, fits) - text.begin());
  const std::string_view taken = text.substr(0, size);
  text = trim(text.substr(size));
  return taken;
}

// Such a rule begins with a name and an offset, as in CET-1 or <+01>-1.
bool begins_like_posix_rule(std::string_view zone) {
  constexpr std::size_t shortest_name = 3;
  const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
  const auto letters = static_cast<std::size_t>(std::ranges::find_if_not(zone, is_letter) - zone.begin());
  if (letters >= shortest_name) zone.remove_prefix(letters);
  else if (zone.starts_with('<') && zone.contains('>')) zone.remove_prefix(zone.find('>') + 1);
  else return false;
  if (zone.starts_with('+') || zone.starts_with('-')) zone.remove_prefix(1);
  return !zone.empty() && is_digit(zone.front());
}

std::optional<double> seconds_of_unit(std::string_view unit) {
  constexpr std::array<std::pair<std::string_view, double>, 13> units{{{"s", 1},
                                                                       {"sec", 1},
                                                                       {"second", 1},
                                                                       {"m", 60},
                                                                       {"min", 60},
                                                                       {"minute", 60},
                                                                       {"h", 3600},
                                                                       {"hr", 3600},
                                                                       {"hour", 3600},
                                                                       {"d", 86400},
                                                                       {"day", 86400},
                                                                       {"w", 604800},
                                                                       {"week", 604800}}};
  if (unit.size() > 2 && unit.ends_with('s')) unit.remove_suffix(1);  // "ms" is not the plural of "m"
  for (const auto& [name, seconds] : units)
    if (name == unit) return seconds;
  return std::nullopt;
}

// For example "90m", "1h30m", "1.5 hours ago", "-2h", or Grafana's "now-2h".
std::optional<std::int64_t> parse_age_ms(std::string_view text) {
  constexpr double most_seconds = 1e11;
  if (text.ends_with("ago")) text = trim(text.substr(0, text.size() - 3));
  if (!take(text, "now-")) take(text, "-");
  if (text.empty()) return std::nullopt;
  double seconds = 0;
  while (!text.empty()) {
    const auto count = parse_number<double>(take_while(text, [](char c) { return is_digit(c) || c == '.'; }));
    const auto unit = seconds_of_unit(take_while(text, is_letter));
    if (!count || !unit) return std::nullopt;
    seconds += *count * *unit;
  }
  return seconds < most_seconds ? std::optional(std::llround(seconds * 1000)) : std::nullopt;
}

// Kafka's tools print ms since 1970, and `date +%s` prints seconds.
std::optional<std::int64_t> parse_epoch_ms(std::string_view text) {
  take(text, "@");
  const auto number = std::ranges::all_of(text, is_digit) ? parse_number<std::int64_t>(text) : std::nullopt;
  if (!number || (text.size() != 10 && text.size() != 13)) return std::nullopt;
  return text.size() == 10 ? *number * 1000 : *number;
}

// strptime() ends a number where it would grow too large, and so reads "March 2026" as March 20. `text` must end with a
// null character.
bool take_format(std::string_view& text, std::initializer_list<const char*> formats, std::tm& parts) {
  for (const char* format : formats) {
    std::tm tried = parts;
    const char* end = ::strptime(text.data(), format, &tried);  // NOLINT(bugprone-suspicious-stringview-data-usage)
    if (end == nullptr || is_digit(*end) || (*end == ':' && !std::string_view(format).contains(':'))) continue;
    if (tried.tm_year < 70) continue;  // %Y also takes one or two digits
    parts = tried;
    text = trim(text.substr(static_cast<std::size_t>(end - text.data())));
    return true;
  }
  return false;
}

// Removes a zone from the end. Returns its seconds east of UTC.
std::optional<int> take_zone(std::string& text) {
  std::optional<int> east;
  const auto take_utc = [&] {
    for (const std::string_view name : {"utc", "gmt", "z"}) {
      if (!text.ends_with(name)) continue;
      text = std::string(trim(std::string_view(text).substr(0, text.size() - name.size())));
      east = east.value_or(0);
    }
  };
  take_utc();
  const std::size_t sign = text.find_last_of("+-"), colon = text.find(':');
  if (sign == text.npos || colon > sign) return east;       // only a time of day has an offset
  if (text.size() == sign + 2) text.insert(sign + 1, "0");  // UTC+1
  std::tm parts{};
  const char* end = ::strptime(text.c_str() + sign, "%z", &parts);
  if (end == nullptr || *end != '\0') return east;
  east = static_cast<int>(parts.tm_gmtoff);
  text = std::string(trim(std::string_view(text).substr(0, sign)));
  take_utc();
  return east;
}

// `date` prints the year after the time and the zone.
std::optional<int> take_last_year(std::string& text) {
  const std::size_t space = text.rfind(' ');
  if (space == text.npos || text.find(':') > space || text.size() != space + 5) return std::nullopt;
  const auto year = parse_number<int>(std::string_view(text).substr(space + 1));
  if (year < 1970) return std::nullopt;
  text.erase(space);
  return year;
}

struct Calendar {
  std::optional<int> east;  // nullopt: the local zone

  std::tm midnight(std::int64_t time_ms, int days_back) const {
    std::tm parts{};
    const std::time_t seconds = time_ms / 1000 + east.value_or(0);
    if (east) ::gmtime_r(&seconds, &parts);
    else ::localtime_r(&seconds, &parts);
    parts.tm_hour = parts.tm_min = parts.tm_sec = 0;
    parts.tm_mday -= days_back;
    ::timegm(&parts);  // corrects the month
    return parts;
  }

  // Returns nullopt for a day that the month lacks, and for a time that the local clock skips or shows twice.
  std::optional<std::int64_t> time_ms(std::tm parts) const {
    std::tm corrected = parts;
    const std::time_t in_utc = ::timegm(&corrected);
    if (corrected.tm_mon != parts.tm_mon) return std::nullopt;
    if (east) return std::int64_t{in_utc - *east} * 1000;
    std::set<std::int64_t> found;
    for (const int is_summer : {0, 1}) {
      std::tm tried = parts;
      tried.tm_isdst = is_summer;
      const std::time_t seconds = std::mktime(&tried);
      if (seconds != -1 && ::timegm(&tried) == in_utc) found.insert(std::int64_t{seconds} * 1000);
    }
    return found.size() == 1 ? std::optional(*found.begin()) : std::nullopt;
  }
};

std::optional<std::int64_t> parse_date_ms(std::string whole, std::int64_t now_ms) {
  const std::optional<int> year = take_last_year(whole);
  const Calendar calendar{take_zone(whole)};
  if (!calendar.east && unknown_zone()) return std::nullopt;
  std::string_view text = whole;
  std::tm parts = calendar.midnight(now_ms, text.starts_with("yesterday") ? 1 : 0);
  if (take_format(text, {"%a"}, parts)) take(text, ",");
  const bool has_weekday = text.size() < whole.size();
  bool has_date = take(text, "yesterday") || take(text, "today") ||
                  take_format(text, {"%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y", "%d %b %Y", "%b %d %Y", "%b %d, %Y"}, parts);
  const bool lacks_year = !has_date && take_format(text, {"%d %b", "%b %d"}, parts);
  has_date = has_date || lacks_year;
  if (has_date && !take(text, "t") && !take(text, ",")) take(text, "at");
  const bool has_time = take_format(text, {"%I:%M:%S %p", "%I:%M %p", "%I %p", "%H:%M:%S", "%H:%M"}, parts);
  std::int64_t ms = 0;
  if (has_time && text.size() > 1 && (take(text, ".") || take(text, ","))) {
    const std::string digits = std::string(take_while(text, is_digit)) + "000";
    ms = parse_number<int>(digits.substr(0, 3)).value_or(0);
  }
  if (!text.empty() || (!has_date && (!has_time || has_weekday))) return std::nullopt;
  if (year && !lacks_year) return std::nullopt;
  if (year) parts.tm_year = *year - 1900;
  else if (lacks_year && calendar.time_ms(parts) > now_ms + 86'400'000) --parts.tm_year;
  const auto time_ms = calendar.time_ms(parts);
  return time_ms ? std::optional(*time_ms + ms) : std::nullopt;
}

}  // namespace

std::optional<std::int64_t> parse_time(std::string_view given, std::int64_t now_ms) {
  given = trim(given);
  if (given.starts_with('[') && given.ends_with(']')) given = trim(given.substr(1, given.size() - 2));  // Kafka's log
  if (given.size() > 1 && given.ends_with('M') && is_digit(given[given.size() - 2])) return std::nullopt;  // months?
  std::string text = lower(given);
  if (text == "now") return now_ms;
  if (const auto age_ms = parse_age_ms(text)) return now_ms - *age_ms;
  if (const auto time_ms = parse_epoch_ms(text)) return time_ms;
  return parse_date_ms(std::move(text), now_ms);
}

std::optional<std::string> unknown_zone() {
  const char* const variable = std::getenv("TZ");
  std::string_view zone = variable == nullptr ? "" : variable;
  take(zone, ":");
  // These need no file. A system without /etc/localtime is in UTC.
  for (const char* name : {"", "UTC", "utc", "Z", "GMT", "gmt", "Etc/UTC", "Etc/GMT", "/etc/localtime"}) {
    if (zone == name) return std::nullopt;
  }
  if (begins_like_posix_rule(zone)) return std::nullopt;
  const char* const folder = std::getenv("TZDIR");
  const std::filesystem::path zones = folder != nullptr && *folder != '\0' ? folder : "/usr/share/zoneinfo";
  std::error_code ignored;
  const bool is_file = std::filesystem::is_regular_file(zones / zone, ignored);
  if (is_file && read_file(zones / zone).value_or("").starts_with("TZif")) return std::nullopt;
  return std::string(zone);
}

bool may_lack_its_zone(std::string_view text, std::int64_t now_ms) {
  const auto in_utc = parse_time(std::string(text) + " UTC", now_ms);
  return std::ranges::count(text, ':') > 1 && in_utc && in_utc != parse_time(text, now_ms);
}

}  // namespace hayward::tools::history
