// Selects the records that `hayward inspect` shows, by offset and by type.
// Owner: tools/commands/inspect. Runs on any thread.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace hayward::tools {

struct Selection {
  std::int64_t from = 0;
  std::int64_t to = std::numeric_limits<std::int64_t>::max();  // inclusive
  std::string type;                                            // a result of type_key(); empty: all types

  bool has_offset_limits() const { return from > 0 || to < std::numeric_limits<std::int64_t>::max(); }
};

// Converts "PartitionChange", "PartitionChangeRecord" and "PARTITION_CHANGE_RECORD" to the same key.
std::string type_key(std::string_view name);
// Whether there is a metadata record or control record with this key.
bool is_known_type(std::string_view key);

}  // namespace hayward::tools
