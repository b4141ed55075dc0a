// Small functions for text that the configuration reader needs.
// Owner: tools/server/config. Runs at start-up.
#pragma once

#include <algorithm>
#include <cctype>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"

namespace hayward::config {

using hayward::lower;
using hayward::parse_integer;
using hayward::trim;
using hayward::upper;

// Splits "a, b" into "a" and "b". Drops empty items, and the white space around each item.
inline std::vector<std::string> split_list(std::string_view s, char separator = ',') {
  std::vector<std::string> items;
  while (!s.empty()) {
    const auto end = s.find(separator);
    const std::string_view item = trim(s.substr(0, end));
    if (!item.empty()) items.emplace_back(item);
    s.remove_prefix(end == std::string_view::npos ? s.size() : end + 1);
  }
  return items;
}

}  // namespace hayward::config
