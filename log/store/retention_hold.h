// Lets retention wait for replicas that catch up. If a snapshot or a segment went away under them, they would have to
// begin again, and in a busy cluster they might never finish. The wait is limited, because the disk must not fill up.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>

#include "schemas/runtime/ids.h"

namespace hayward::log {

class RetentionHold {
 public:
  static constexpr std::int64_t idle_s = 10;  // a replica that has not read for longer has finished or failed
  static constexpr int max_postponed_checks = 15;

  // A replica reads from the disk, and needs the log from `offset` on.
  void note_read(Offset offset, std::int64_t now_ns) {
    Offset& lowest = lowest_by_second_.try_emplace(forget_old(now_ns), offset).first->second;
    if (offset < lowest) lowest = offset;
  }

  // Whether this check of retention must end without moving the log's start to `start`.
  bool postpones(Offset start, std::int64_t now_ns) {
    forget_old(now_ns);
    for (const auto& [second, lowest] : lowest_by_second_) {
      if (lowest < start) return ++postponed_ <= max_postponed_checks;
    }
    return false;
  }
  void check_completed() { postponed_ = 0; }

 private:
  // Returns the present second.
  std::int64_t forget_old(std::int64_t now_ns) {
    const std::int64_t second = now_ns / 1'000'000'000;
    lowest_by_second_.erase(lowest_by_second_.begin(), lowest_by_second_.lower_bound(second - idle_s));
    return second;
  }

  std::map<std::int64_t, Offset> lowest_by_second_;
  int postponed_ = 0;
};

}  // namespace hayward::log
