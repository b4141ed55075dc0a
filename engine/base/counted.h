// Writes a number with its noun, for text that people read: "1 topic", "2 topics".
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace hayward {

// Without `many`, the plural is `one` with an s. Both may be several words: counted(n, "line was", "lines were").
template <std::integral Number>
std::string counted(Number count, std::string_view one, std::string_view many = {}) {
  std::string text = std::to_string(count) + ' ';
  if (count == 1) return text.append(one);
  return many.empty() ? text.append(one).append("s") : text.append(many);
}

}  // namespace hayward
