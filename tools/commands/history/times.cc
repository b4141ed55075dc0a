// See times.h. The C library reads the dates and knows the time zones.
#include "tools/commands/history/times.h"

#include <cctype>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <set>
#include <span>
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
  if (unit.size() > 2 && unit.ends_with('s')) unit.remove_suffix(1);  // "ms" is not the plural of "m"
  if (unit == "s" || unit == "sec" || unit == "second") return 1;
  if (unit == "m" || unit == "min" || unit == "minute") return 60;
  if (unit == "h" || unit == "hr" || unit == "hour") return 3600;
  if (unit == "d" || unit == "day") return 86400;
  return unit == "w" || unit == "week" ? std::optional(604800.0) : std::nullopt;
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

// A date is one form from each list, in this order. They include those of the status page, of Hayward's and Kafka's
// logs, of the journal, of Grafana and of `date`. A form that could be read in two ways, such as 03/01/2026, is
// missing.
constexpr std::string_view days[] = {"",         "TODAY",    "YESTERDAY",   "%Y-%m-%d", "%Y/%m/%d", "%d.%m.%Y",
                                     "%d %b %Y", "%b %d %Y", "%a %d %b %Y", "%a %b %d", "%b %d",    "%d %b"};
constexpr std::string_view times[] = {"",       " %R",       " %T",          "T%R",    "T%T",
                                      " %I %p", " %I:%M %p", " %I:%M:%S %p", " AT %R", " AT %I %p"};
constexpr std::string_view endings[] = {"", " %z", " %Y", " %z %Y"};  // `date` prints the year last

// strptime() reads neither the fraction of a second, nor UTC, nor an offset with one digit. Returns that fraction in
// ms.
int adapt_for_strptime(std::string& text) {
  int ms = 0;
  const std::size_t mark = text.find_first_of(".,", text.find(':'));
  if (mark != text.npos) {
    const std::string digits = text.substr(mark + 1, text.find_first_not_of("0123456789", mark + 1) - mark - 1);
    ms = parse_number<int>((digits + "000").substr(0, 3)).value_or(0);
    text.erase(mark + 1, digits.size())[mark] = ' ';
    if (std::ranges::count(text.substr(0, mark), ':') != 2) text.clear();  // 14:30.5 is no half of a second
  }
  std::ranges::replace(text, ',', ' ');
  for (const char* name : {"UTC", "GMT"}) {
    const std::size_t at = text.find(name);
    if (at != text.npos) text.replace(at, 3, text[at + 3] == '+' || text[at + 3] == '-' ? "" : "Z");
  }
  if (text.size() > 2 && text.find_last_of("+-") == text.size() - 2) text.insert(text.size() - 1, "0");
  return ms;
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

std::optional<std::int64_t> read_form(const std::string& text, const std::string& form, std::int64_t now_ms) {
  std::tm parts{};
  const char* end = ::strptime(text.c_str(), form.c_str(), &parts);
  if (end == nullptr || !trim(end).empty() || form.starts_with(" %z")) return std::nullopt;
  const Calendar calendar{form.contains("%z") ? std::optional(static_cast<int>(parts.tm_gmtoff)) : std::nullopt};
  parts = calendar.midnight(now_ms, form.starts_with("YESTERDAY") ? 1 : 0);  // for what the form leaves out
  ::strptime(text.c_str(), form.c_str(), &parts);
  if (parts.tm_year < 70 || (!calendar.east && unknown_zone())) return std::nullopt;  // %Y also takes two digits
  if (form.contains("%b") && !form.contains("%Y") && calendar.time_ms(parts) > now_ms + 86'400'000) --parts.tm_year;
  return calendar.time_ms(parts);
}

std::optional<std::int64_t> parse_date_ms(std::string text, std::int64_t now_ms) {
  const int ms = adapt_for_strptime(text);
  if (trim(text).empty()) return std::nullopt;
  for (const std::string_view day : days) {
    const bool lacks_year = day.contains("%b") && !day.contains("%Y");
    for (const std::string_view time : times) {
      for (const std::string_view ending : std::span(endings).first(lacks_year ? 4 : 2))
        if (const auto found = read_form(text, std::string(day).append(time).append(ending), now_ms))
          return *found + ms;
    }
  }
  return std::nullopt;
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
  return parse_date_ms(upper(text), now_ms);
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
