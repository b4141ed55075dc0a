// Parses the floating point numbers of Kafka's configs.
#pragma once

#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>

namespace hayward {

// Accepts the numbers of Java's Double.parseDouble(), for example "0.5f" and "0x1p-1". A number that is too small or
// too large becomes zero or infinite.
inline std::optional<double> parse_double(std::string_view text) {
  const bool is_hexadecimal = text.find_first_of("xX") != std::string_view::npos;
  if (is_hexadecimal && text.find_first_of("pP") == std::string_view::npos) return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  const double number = std::strtod(terminated.c_str(), &end);
  const std::string_view rest = text.substr(static_cast<std::size_t>(end - terminated.c_str()));
  const bool has_valid_end = rest.empty() || (rest.size() == 1 && std::string_view("fFdD").contains(rest[0]));
  return rest.size() < text.size() && has_valid_end ? std::optional(number) : std::nullopt;
}

}  // namespace hayward
