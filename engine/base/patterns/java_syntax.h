// Translates a regular expression of Java into one of PCRE2.
//
// Both look alike, but the same text can mean different things: [a-z&&[^x]] is an intersection only in Java, and (?i)s
// matches U+017F only in PCRE2. Such a difference can give a client the name of another user. So no text is passed on
// unread. Each character is written as its number, and each flag is applied here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace hayward {

// The result has the same groups. The error contains the reason and the position.
std::expected<std::string, std::string> translate_java_pattern(std::string_view pattern);

struct PatternChoice;

// A character, a class, an anchor or a group, with its quantifier. Positions count the characters of the pattern.
struct PatternItem {
  enum class Kind : std::uint8_t { character, start, end, group, atomic_group, look_around, negative_look, other };

  Kind kind = Kind::other;
  std::size_t position = 0;
  std::u32string text;  // without the quantifier; empty for groups
  std::string flags;    // those that hold here, such as "i"
  std::string quantifier;
  std::vector<PatternChoice> choices;  // of a group
};

// One of the alternatives that '|' separates.
struct PatternChoice {
  std::size_t begin = 0;
  std::size_t end = 0;
  std::vector<PatternItem> items;
};

// Returns the structure of a pattern; nothing if the pattern is invalid.
std::vector<PatternChoice> outline_java_pattern(std::string_view pattern);

}  // namespace hayward
