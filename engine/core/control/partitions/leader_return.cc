// See leader_return.h.
#include "engine/core/control/partitions/leader_return.h"

#include <algorithm>
#include <utility>

#include "engine/core/control/partitions/leader_and_isr.h"

namespace hayward::core {
namespace {

// A replica without a leader has nothing to copy, so it does not count.
std::size_t replicas_behind(NodeId broker, const Topics& topics) {
  const std::size_t missing = topics.replica_of(broker).size() - topics.in_isr_of(broker).size();
  return missing - std::min(missing, topics.leaderless_of(broker).size());
}

}  // namespace

void LeaderReturn::find_lagging_brokers(const PartitionChanges& changes) {
  std::map<NodeId, Lag> before = std::exchange(lagging_, {});
  for (const auto& [id, broker] : changes.context().image.cluster().brokers()) {
    const std::size_t missing = replicas_behind(id, changes.topics());
    if (missing == 0 || !broker.active()) continue;
    Lag lag = before[id];
    if (missing < lag.fewest_missing) lag = {missing, 0};
    else if (lag.scans_without_progress < max_scans_without_progress) ++lag.scans_without_progress;
    lagging_[id] = lag;
  }
}

bool LeaderReturn::is_catching_up(NodeId broker, const Topics& topics) const {
  if (replicas_behind(broker, topics) == 0) return false;
  const auto lag = lagging_.find(broker);
  return lag == lagging_.end() || lag->second.scans_without_progress < max_scans_without_progress;
}

LeaderReturn::Next LeaderReturn::scan(std::size_t max_partitions, PartitionChanges& changes) {
  if (!next_slot_) find_lagging_brokers(changes);
  const Topics& topics = changes.topics();
  next_slot_ = topics.imbalanced().next_slot(next_slot_.value_or(0));
  for (std::size_t visited = 0; next_slot_; ++visited) {
    if (visited == max_partitions) return Next::at_once;
    const std::uint32_t slot = *next_slot_;
    const Partition& partition = topics.at_slot(slot);
    const NodeId preferred = partition.replicas().empty() ? no_node : partition.replicas().front();
    if (!partition.has_leader() || !is_catching_up(preferred, topics)) {
      if (given_[preferred] == leaderships_per_step) break;
      elect_preferred_leaders(slot, 1, changes);
      if (changes.now(partition).leader == preferred) ++given_[preferred];
    }
    next_slot_ = topics.imbalanced().next_slot(slot + 1);
  }
  given_.clear();
  return next_slot_ ? Next::after_pause : Next::next_period;
}

}  // namespace hayward::core
