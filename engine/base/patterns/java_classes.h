// The named classes of characters in Java's regular expressions, such as \p{Alpha}, in the syntax of PCRE2.
#pragma once

#include <optional>
#include <string>

namespace hayward {

// Returns what belongs between '[' and ']'; nullopt if the name is unknown or not supported. `any_case` and `unicode`
// are the flags (?i) and (?U).
std::optional<std::string> find_java_class(std::string name, bool any_case, bool unicode);

}  // namespace hayward
