#include "tools/server/config/security/java_tokens.h"

#include <algorithm>
#include <utility>

#include "engine/base/unicode.h"

namespace hayward::config {
namespace {

bool is_octal(char32_t c) { return c >= U'0' && c <= U'7'; }
bool is_number_part(char32_t c) { return (c >= U'0' && c <= U'9') || c == U'.' || c == U'-'; }

}  // namespace

JavaTokens::JavaTokens(std::string_view utf8, Syntax syntax) : text_(to_characters(utf8)), syntax_(syntax) {}

bool JavaTokens::is_word_part(char32_t c) const {
  return (c >= U'a' && c <= U'z') || (c >= U'A' && c <= U'Z') || c == U'_' || c == U'$' || is_number_part(c) ||
         (c >= 0xA0 && c <= 0x10FFFF) || (c == U'*' && syntax_ == Syntax::file);
}

std::size_t JavaTokens::line() const {
  return 1 + static_cast<std::size_t>(std::ranges::count(std::u32string_view(text_).substr(0, at_), U'\n'));
}

void JavaTokens::skip_line() {
  while (peek() != end && peek() != U'\n' && peek() != U'\r') ++at_;
}

// Skips a comment. Every '/' outside of quotes begins a comment. A comment that begins with "/*" ends at "*/", any
// other at the end of the line. Returns false if "*/" is missing.
bool JavaTokens::skip_comment() {
  if (peek(1) != U'*') {
    at_ = std::min(at_ + 2, text_.size());
    skip_line();
    return true;
  }
  const auto close = text_.find(U"*/", at_ + 2);
  at_ = close == std::u32string::npos ? text_.size() : close + 2;
  return close != std::u32string::npos;
}

JavaToken JavaTokens::next() {
  while (peek() != end) {
    const char32_t c = peek();
    if (c <= U' ') ++at_;
    else if (c == U'/') {
      if (!skip_comment()) return {};
    } else if (is_number_part(c)) return read_number();
    else if (is_word_part(c)) return read_word();
    else if (c == U'"' || c == U'\'') return read_quoted(c);
    else {
      ++at_;
      return {JavaToken::Kind::character, std::nullopt, c};
    }
  }
  return {};
}

// A number ends at the first character that does not belong to it: "1a2b" is the number 1 and the word "a2b".
JavaToken JavaTokens::read_number() {
  const auto is_digit = [](char32_t c) { return c >= U'0' && c <= U'9'; };
  if (peek() == U'-') {
    ++at_;
    if (peek() != U'.' && !is_digit(peek())) return {JavaToken::Kind::character, std::nullopt, U'-'};
  }
  for (bool seen_dot = false; is_digit(peek()) || (peek() == U'.' && !seen_dot); ++at_) seen_dot |= peek() == U'.';
  return {JavaToken::Kind::number, std::nullopt, 0};
}

JavaToken JavaTokens::read_word() {
  std::string word;
  for (; is_word_part(peek()); ++at_) append_character(word, peek());
  return {JavaToken::Kind::word, std::move(word), 0};
}

// A quoted string ends at the closing quote, or at the end of the line if the closing quote is missing.
JavaToken JavaTokens::read_quoted(char32_t quote) {
  std::string text;
  ++at_;
  while (peek() != end && peek() != quote && peek() != U'\n' && peek() != U'\r') {
    if (peek() != U'\\') {
      append_character(text, peek());
      ++at_;
      continue;
    }
    ++at_;
    append_character(text, read_escape());
  }
  if (peek() == quote) ++at_;
  return {JavaToken::Kind::quoted, std::move(text), quote};
}

// Reads an escape sequence after its backslash, and returns its character. The sequence can be up to three octal digits
// or a letter as in C. Any other character stands for itself.
char32_t JavaTokens::read_escape() {
  const char32_t first = peek();
  if (first == end) return 0xFFFF;  // Java reads -1 at the end of the text, and converts it to this character
  ++at_;
  if (is_octal(first)) {
    char32_t value = first - U'0';
    for (int more = first <= U'3' ? 2 : 1; more > 0 && is_octal(peek()); --more, ++at_)
      value = value * 8 + (peek() - U'0');
    return value;
  }
  switch (first) {
    case U'a': return 7;
    case U'b': return 8;
    case U'f': return 12;
    case U'n': return 10;
    case U'r': return 13;
    case U't': return 9;
    case U'v': return 11;
    default: return first;
  }
}

}  // namespace hayward::config
