// Counts new partition leaders that were not in the ISR. Operators can see these counts. They are not a part of the
// metadata.
// Owner: NodeState, which counts the elections of the active controller. Runs on shard 0.
#pragma once

#include <cstdint>

namespace hayward::core {

struct ElectionCounts {
  std::uint64_t unclean = 0;   // the new leader may have lost records
  bool had_choice = false;     // one of those partitions has several replicas
  std::uint64_t from_elr = 0;  // from the eligible leader replicas: no record was lost

  ElectionCounts& operator+=(const ElectionCounts& more) {
    unclean += more.unclean;
    had_choice |= more.had_choice;
    from_elr += more.from_elr;
    return *this;
  }
};

}  // namespace hayward::core
