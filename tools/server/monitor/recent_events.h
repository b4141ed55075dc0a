// The lines of the log that the status page shows. There is room for 200. A new line replaces the oldest line of the
// kind that has the most lines. So when thousands of partitions go offline, their lines replace each other, and the one
// line about the broker that caused it stays.
// Owner: OperatorLog, which has the lock for it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "tools/server/monitor/status.h"

namespace hayward::tools {

class RecentEvents {
 public:
  static constexpr std::size_t capacity = 200;

  void add(LogEvent event) {
    // Lines that are no events all have the same kind. Their level keeps a flood of them away from an error.
    auto& lines = by_kind_[{event.kind, event.level}];
    lines.emplace_back(added_++, std::move(event));
    if (added_ <= capacity) return;
    const auto fullest = std::ranges::max_element(by_kind_, {}, [](const auto& kind) { return kind.second.size(); });
    fullest->second.pop_front();
  }

  // The oldest line comes first.
  std::vector<LogEvent> all() const {
    std::map<std::uint64_t, const LogEvent*> in_order;
    for (const auto& [kind, lines] : by_kind_) {
      for (const auto& [number, event] : lines) in_order.emplace(number, &event);
    }
    std::vector<LogEvent> events;
    events.reserve(in_order.size());
    for (const auto& [number, event] : in_order) events.push_back(*event);
    return events;
  }

 private:
  using KindAndLevel = std::pair<std::string_view, std::string>;

  std::map<KindAndLevel, std::deque<std::pair<std::uint64_t, LogEvent>>> by_kind_;
  std::uint64_t added_ = 0;
};

}  // namespace hayward::tools
