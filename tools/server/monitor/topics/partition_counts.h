// What the surveys of topics have in common: which partitions are in trouble, and what it costs to look at one.
// Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/core/image/min_isr.h"
#include "engine/core/node/report.h"

namespace hayward::tools {

enum class PartitionFilter : std::uint8_t {
  all,
  troubled,  // offline, or a replica is not in sync
  offline,
  below_min_isr,
};

// As in Kafka, a replica that a reassignment is still adding does not count.
inline bool is_under_replicated(const core::Partition& partition) {
  return partition.isr().size() + partition.adding_replicas().size() < partition.replicas().size();
}

// A move is no trouble, unless its new replicas raise the minimum ISR.
inline bool passes(const core::Cluster& cluster, const core::Partition& partition, core::IsrLevel level,
                   PartitionFilter filter) {
  const bool is_below = level == core::IsrLevel::below_minimum;
  if (filter == PartitionFilter::below_min_isr) return is_below;
  if (filter == PartitionFilter::all || !partition.has_leader()) return true;
  if (filter != PartitionFilter::troubled || partition.isr().size() >= partition.replicas().size()) return false;
  return is_below ||
         std::ranges::any_of(partition.replicas(), [&](NodeId id) { return core::lags(cluster, partition, id); });
}

// In the units of a WalkBudget. A usual partition costs one.
inline std::size_t cost_of(const core::Partition& partition) { return 1 + partition.replicas().size() / 4; }

struct PartitionCounts {
  std::size_t all = 0;
  std::size_t offline = 0;
  std::size_t under_replicated = 0;  // of those that have a leader
  std::size_t reassigning = 0;
  std::size_t below_min_isr = 0;
  std::size_t at_min_isr = 0;

  void add(const core::Partition& partition, core::IsrLevel level) {
    ++all;
    if (!partition.has_leader()) ++offline;
    else if (is_under_replicated(partition)) ++under_replicated;
    if (partition.is_reassigning()) ++reassigning;
    if (level == core::IsrLevel::below_minimum) ++below_min_isr;
    if (level == core::IsrLevel::at_minimum) ++at_min_isr;
  }
};

}  // namespace hayward::tools
