// Gives leaderships back to their preferred replicas (auto.leader.rebalance.enable). A broker that has just returned
// is busy with copying records, and each new leader makes clients and followers reconnect. So a broker gets nothing
// while it still catches up, and then gets its leaderships in steps with pauses between them.
// Owner: the node. Runs on shard 0 of the active controller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "schemas/runtime/ids.h"

namespace hayward::core {

class PartitionChanges;
class Topics;

class LeaderReturn {
 public:
  static constexpr std::size_t leaderships_per_step = 100;  // for each broker
  static constexpr std::int64_t pause_ms = 1000;
  // A replica may never catch up, for example on a failed disk. This must not block its broker forever.
  static constexpr int max_scans_without_progress = 3;

  enum class Next : std::uint8_t { at_once, after_pause, next_period };
  // Continues the scan, or begins a new one, and says when to call again. Looks at no more than `max_partitions`.
  Next scan(std::size_t max_partitions, PartitionChanges& changes);

 private:
  struct Lag {
    std::size_t fewest_missing = SIZE_MAX;  // replicas that are not in sync
    int scans_without_progress = 0;
  };
  void find_lagging_brokers(const PartitionChanges& changes);
  bool is_catching_up(NodeId broker, const Topics& topics) const;

  std::optional<std::uint32_t> next_slot_;  // nullopt: no scan is in progress
  std::map<NodeId, Lag> lagging_;
  std::map<NodeId, std::size_t> given_;  // in this step
};

}  // namespace hayward::core
