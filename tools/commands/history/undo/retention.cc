// See retention.h.
#include "tools/commands/history/undo/retention.h"

#include <algorithm>

#include "engine/base/parse_number.h"
#include "engine/base/text.h"

namespace hayward::tools::history {
namespace {

enum RetentionKey : std::uint8_t { policy, by_age, by_size, compaction_lag, tombstone_age };

// Returns `unknown` if the log does not tell the number. A negative number is no limit.
std::int64_t limit_of(Inherited value, std::int64_t unknown) {
  const std::int64_t number = value ? parse_integer(trim(*value)).value_or(unknown) : unknown;
  return number < 0 ? INT64_MAX : number;
}

}  // namespace

bool may_delete_more(const Retention& tried, std::span<const Retention> others) {
  // With this policy, a record is deleted when it is beyond all of these limits.
  const auto exceeds = [&](std::string_view name, std::initializer_list<RetentionKey> limits) {
    if (limit_of(tried[*limits.begin()], 0) == INT64_MAX) return false;
    if (!tried[policy].value_or(name).contains(name)) return false;
    return std::ranges::none_of(others, [&](const Retention& other) {
      const auto keeps_as_long = [&](RetentionKey key) {
        return tried[key] == other[key] || limit_of(tried[key], 0) >= limit_of(other[key], INT64_MAX);
      };
      const bool has_policy = other[policy] == tried[policy] || other[policy].value_or("").contains(name);
      return has_policy && std::ranges::all_of(limits, keeps_as_long);
    });
  };
  return exceeds("delete", {by_age}) || exceeds("delete", {by_size}) ||
         exceeds("compact", {compaction_lag, tombstone_age});
}

}  // namespace hayward::tools::history
