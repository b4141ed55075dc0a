// See leader_return.h.
#include "engine/core/control/partitions/leader_return.h"

#include "engine/core/control/partitions/leader_and_isr.h"

namespace hayward::core {

LeaderReturn::Next LeaderReturn::scan(std::size_t max_partitions, PartitionChanges& changes) {
  const Topics& topics = changes.topics();
  for (std::size_t visited = 0; const auto slot = topics.imbalanced().next_slot(next_slot_); ++visited) {
    if (visited == max_partitions) return Next::at_once;
    const Partition& partition = topics.at_slot(*slot);
    const NodeId preferred = partition.replicas().empty() ? no_node : partition.replicas().front();
    if (given_[preferred] == leaderships_per_step) {
      given_.clear();
      return Next::after_pause;
    }
    elect_preferred_leaders(*slot, 1, changes);
    if (changes.now(partition).leader == preferred) ++given_[preferred];
    next_slot_ = *slot + 1;
  }
  *this = {};
  return Next::next_period;
}

}  // namespace hayward::core
