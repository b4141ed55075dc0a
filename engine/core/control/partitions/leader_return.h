// Gives leaderships back to their preferred replicas (auto.leader.rebalance.enable). As in Kafka, each partition is
// judged by itself: its preferred replica leads again if it is in sync. Each new leader makes clients and followers
// reconnect, so a broker gets its leaderships in steps with pauses between them.
// Owner: the node. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "schemas/runtime/ids.h"

namespace hayward::core {

class PartitionChanges;

class LeaderReturn {
 public:
  static constexpr std::size_t leaderships_per_step = 100;  // for each broker
  static constexpr std::int64_t pause_ms = 1000;

  enum class Next : std::uint8_t { at_once, after_pause, next_period };
  // Continues the scan, or begins a new one, and says when to call again. Looks at no more than `max_partitions`.
  Next scan(std::size_t max_partitions, PartitionChanges& changes);

 private:
  std::uint32_t next_slot_ = 0;          // where the scan continues
  std::map<NodeId, std::size_t> given_;  // in this step
};

}  // namespace hayward::core
