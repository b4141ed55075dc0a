// Formats text for a terminal. Only the format can begin a new line: every text among the values is made printable.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <type_traits>

#include "tools/server/process/printable.h"

namespace hayward::tools::terminal {

template <class T>
auto shown(const T& value) {
  if constexpr (std::is_convertible_v<T, std::string_view>) return printable(value);
  else return value;
}

// The protocol has -1 for an offset, an id or an epoch that is not known.
inline std::string or_unknown(std::int64_t number) { return number < 0 ? "unknown" : std::to_string(number); }

template <class... T>
std::string format(fmt::format_string<T...> pattern, T&&... values) {
  return fmt::format(fmt::runtime(fmt::string_view(pattern)), shown(values)...);
}

template <class... T>
void print(fmt::format_string<T...> pattern, T&&... values) {
  std::fputs(terminal::format(pattern, std::forward<T>(values)...).c_str(), stdout);
}

}  // namespace hayward::tools::terminal
