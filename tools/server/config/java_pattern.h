// Regular expressions as Java's String and Pattern classes apply them; libpcre2 does the work. Kafka's settings use
// them in principal mapping rules and in the list of allowed environment variables.
// Owner: the setting that contains the expression. Any shard may use it.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <string_view>

struct pcre2_real_code_8;

namespace hayward::config {

class JavaPattern {
 public:
  // The error text contains the reason.
  static std::expected<JavaPattern, std::string> compile(std::string_view pattern);

  // True when the pattern matches the whole text (Java: Matcher.matches). Very expensive matches fail.
  bool matches(std::string_view text) const { return try_match(text).value_or(false); }
  // Like matches(), but a very expensive match is an error. A list of rules must not go on to the next rule then.
  std::expected<bool, std::string> try_match(std::string_view text) const;

  // Replaces each match, as String.replaceAll does in Java. In `replacement`, $1 and ${name} stand for groups. The
  // character after a backslash stands for itself. The error text is Java's, for example if a group does not exist.
  std::expected<std::string, std::string> replace_all(std::string_view text, std::string_view replacement) const {
    return replace(text, replacement, false);
  }
  // Like replace_all(), but replaces only the first match (Java: String.replaceFirst).
  std::expected<std::string, std::string> replace_first(std::string_view text, std::string_view replacement) const {
    return replace(text, replacement, true);
  }

  int group_count() const;

 private:
  explicit JavaPattern(std::shared_ptr<const pcre2_real_code_8> code) : code_(std::move(code)) {}
  std::expected<std::string, std::string> replace(std::string_view text, std::string_view replacement,
                                                  bool first_only) const;

  std::shared_ptr<const pcre2_real_code_8> code_;
};

}  // namespace hayward::config
