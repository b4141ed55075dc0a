// Numbers and lists in English sentences.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/text.h"
#include "schemas/runtime/ids.h"

namespace hayward::tools {

inline std::string readable_number(std::size_t count) {
  std::string text = std::to_string(count);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, 1, ',');
  return text;
}

// Returns a number with its noun, for example "1,800 partitions".
inline std::string readable_count(std::size_t count, std::string_view word) {
  return readable_number(count).append(" ").append(word).append(count == 1 ? "" : "s");
}

// Returns "a, b and c", or "a, b, c and 7 others" if `names` are only the first of `total`.
inline std::string enumeration(std::vector<std::string> names, std::size_t total) {
  if (total > names.size()) names.push_back(readable_count(total - names.size(), "other"));
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i)
    text.append(i == 0 ? "" : i + 1 == names.size() ? " and " : ", ").append(names[i]);
  return text;
}

inline std::string joined_ids(std::span<const NodeId> ids, std::string_view separator) {
  return joined(ids, separator, [](NodeId id) { return std::to_string(id.value); });
}
inline std::string ids_or_none(std::span<const NodeId> ids) { return ids.empty() ? "none" : joined_ids(ids, ","); }

// Returns "broker 1" or "brokers 1, 2 and 3". A long list is cut.
inline std::string broker_names(std::span<const NodeId> ids, std::size_t most = 10) {
  std::vector<std::string> names;
  for (const NodeId id : ids.first(std::min(ids.size(), most))) names.push_back(std::to_string(id.value));
  return (ids.size() == 1 ? "broker " : "brokers ") + enumeration(std::move(names), ids.size());
}

inline std::string_view broker_state_text(bool fenced, bool shutting_down) {
  return fenced ? "fenced" : shutting_down ? "shutting down" : "active";
}

}  // namespace hayward::tools
