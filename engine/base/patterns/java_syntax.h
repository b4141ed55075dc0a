// Translates a regular expression of Java into one of PCRE2.
//
// Both look alike, but the same text can mean different things: [a-z&&[^x]] is an intersection only in Java, and (?i)s
// matches U+017F only in PCRE2. Such a difference can give a client the name of another user. So no text is passed on
// unread. Each character is written as its number, and each flag is applied here.
// Owner: no state.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace hayward {

// The result has the same groups. The error contains the reason and the position.
std::expected<std::string, std::string> translate_java_pattern(std::string_view pattern);

}  // namespace hayward
