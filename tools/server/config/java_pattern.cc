#include "tools/server/config/java_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "engine/base/patterns/java_syntax.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

// Limits for the work and memory of one match. Names from certificates are short. If an expression exceeds the limits
// for such a name, it would practically never finish in Java either.
constexpr std::uint32_t most_match_steps = 1'000'000;
constexpr std::uint32_t most_match_kilobytes = 10'000;

using MatchData = std::unique_ptr<pcre2_match_data, decltype(&pcre2_match_data_free)>;

// Runs one match from `start`. Returns false if nothing matches, and an error if the match exceeds the limits.
std::expected<bool, std::string> find(const pcre2_code* code, std::string_view text, std::size_t start,
                                      std::uint32_t options, MatchData& data) {
  const std::unique_ptr<pcre2_match_context, decltype(&pcre2_match_context_free)> limits(
      pcre2_match_context_create(nullptr), pcre2_match_context_free);
  pcre2_set_match_limit(limits.get(), most_match_steps);
  pcre2_set_heap_limit(limits.get(), most_match_kilobytes);
  const int result = pcre2_match(code, reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), start, options,
                                 data.get(), limits.get());
  if (result > 0 || result == PCRE2_ERROR_NOMATCH) return result > 0;
  return std::unexpected("the name is not valid UTF-8, or a regular expression needs too many steps for it");
}

bool is_digit(char c) { return c >= '0' && c <= '9'; }

// Parses a group reference in a replacement, without its '$', and returns the number of the group. Removes the parsed
// characters from `rest`.
std::expected<int, std::string> read_group(const pcre2_code* code, int group_count, std::string_view& rest) {
  if (rest.empty()) return std::unexpected("Illegal group reference: group index is missing");
  if (rest.front() == '{') {
    const auto end = rest.find('}');
    const std::string name(rest.substr(1, end == std::string_view::npos ? end : end - 1));
    const bool plain = std::ranges::all_of(name, [](char c) { return std::isalnum(static_cast<unsigned char>(c)); });
    if (end == std::string_view::npos || name.empty() || !plain)
      return std::unexpected("named capturing group is missing trailing '}'");
    if (is_digit(name.front()))
      return std::unexpected("capturing group name {" + name + "} starts with digit character");
    const int group = pcre2_substring_number_from_name(code, reinterpret_cast<PCRE2_SPTR>(name.c_str()));
    if (group < 0) return std::unexpected("No group with name {" + name + "}");
    rest.remove_prefix(end + 1);
    return group;
  }
  if (!is_digit(rest.front())) return std::unexpected("Illegal group reference");
  int group = rest.front() - '0';
  rest.remove_prefix(1);
  // The next digit is a part of the group number only if a group with this longer number exists, as in Java.
  while (!rest.empty() && is_digit(rest.front()) && group * 10 + (rest.front() - '0') <= group_count) {
    group = group * 10 + (rest.front() - '0');
    rest.remove_prefix(1);
  }
  if (group > group_count) return std::unexpected("No group " + std::to_string(group));
  return group;
}

// Appends `replacement` to `to`. Each group reference becomes the text that the group has matched.
std::optional<std::string> append_replacement(const pcre2_code* code, int group_count, std::string_view text,
                                              const PCRE2_SIZE* match, std::string_view replacement, std::string& to) {
  while (!replacement.empty()) {
    const char c = replacement.front();
    replacement.remove_prefix(1);
    if (c == '\\') {
      if (replacement.empty()) return "character to be escaped is missing";
      to += replacement.front();
      replacement.remove_prefix(1);
    } else if (c == '$') {
      const auto group = read_group(code, group_count, replacement);
      if (!group) return group.error();
      const PCRE2_SIZE start = match[2 * *group], end = match[2 * *group + 1];
      if (start != PCRE2_UNSET && end >= start) to += text.substr(start, end - start);
    } else {
      to += c;
    }
  }
  return std::nullopt;
}

std::size_t next_character(std::string_view text, std::size_t at) {
  do ++at;
  while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80);
  return at;
}

}  // namespace

std::expected<JavaPattern, std::string> JavaPattern::compile(std::string_view pattern) {
  const auto translated = translate_java_pattern(pattern);
  if (!translated) return std::unexpected(translated.error());
  int error = 0;
  PCRE2_SIZE offset = 0;
  const std::unique_ptr<pcre2_compile_context, decltype(&pcre2_compile_context_free)> context(
      pcre2_compile_context_create(nullptr), pcre2_compile_context_free);
  pcre2_set_newline(context.get(), PCRE2_NEWLINE_LF);
  pcre2_code* code = pcre2_compile(reinterpret_cast<PCRE2_SPTR>(translated->data()), translated->size(),
                                   PCRE2_UTF | PCRE2_NEVER_UCP | PCRE2_NO_AUTO_POSSESS | PCRE2_NO_START_OPTIMIZE,
                                   &error, &offset, context.get());
  if (code == nullptr) {
    std::array<PCRE2_UCHAR, 256> message{};
    pcre2_get_error_message(error, message.data(), message.size());
    return std::unexpected(std::string(reinterpret_cast<const char*>(message.data())));
  }
  return JavaPattern(std::shared_ptr<const pcre2_code>(
      code, [](const pcre2_code* owned) { pcre2_code_free(const_cast<pcre2_code*>(owned)); }));
}

int JavaPattern::group_count() const {
  std::uint32_t count = 0;
  pcre2_pattern_info(code_.get(), PCRE2_INFO_CAPTURECOUNT, &count);
  return static_cast<int>(count);
}

std::expected<bool, std::string> JavaPattern::try_match(std::string_view text) const {
  MatchData data(pcre2_match_data_create_from_pattern(code_.get(), nullptr), pcre2_match_data_free);
  return find(code_.get(), text, 0, PCRE2_ANCHORED | PCRE2_ENDANCHORED, data);
}

std::expected<std::string, std::string> JavaPattern::replace(std::string_view text, std::string_view replacement,
                                                             bool first_only) const {
  MatchData data(pcre2_match_data_create_from_pattern(code_.get(), nullptr), pcre2_match_data_free);
  const int groups = group_count();
  std::string result;
  std::size_t copied = 0, from = 0;
  while (from <= text.size()) {
    const auto found = find(code_.get(), text, from, 0, data);
    if (!found) return std::unexpected(found.error());
    if (!*found) break;
    const PCRE2_SIZE* match = pcre2_get_ovector_pointer(data.get());
    const std::size_t start = std::max<std::size_t>(match[0], copied), end = std::max<std::size_t>(match[1], start);
    result += text.substr(copied, start - copied);
    if (const auto error = append_replacement(code_.get(), groups, text, match, replacement, result))
      return std::unexpected(*error);
    copied = end;
    if (first_only) break;
    // After an empty match, the search continues one character later. After any other match, it continues at the end of
    // this match, where the next match may be empty. For example, ".*" first matches "a", and then the empty text after
    // it.
    from = end == start ? next_character(text, end) : end;
  }
  return result += text.substr(copied);
}

}  // namespace hayward::config
