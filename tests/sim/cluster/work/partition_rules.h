// Rules about the successive committed states of a partition: a partition without a leader keeps the replicas that can
// be elected (invariant C24), a reassignment ends with the replicas that its user expects (C25), and no leader is in a
// failed directory (C27).
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>

#include "tests/sim/cluster/work/fresh_replay.h"

namespace hayward::sim {

// Only topics with this prefix get unclean elections, by their configs or on request.
inline constexpr std::string_view risky_topics = "risky-";

using NodeSet = std::set<NodeId>;
inline NodeSet set_of(std::span<const NodeId> nodes) { return {nodes.begin(), nodes.end()}; }
// For example "data-1 partition 3".
std::string name_of(const FreshReplay& fresh, const PartitionKey& key);

class PartitionRules {
 public:
  PartitionRules(const FreshReplay& fresh, Judge& judge, Story& story) : fresh_(fresh), judge_(judge), story_(story) {}

  // A user asks for this reassignment. The request may be handled at any later time.
  void requested(const std::string& topic, PartitionIndex index, NodeSet target) {
    targets_[{topic, index}].insert(std::move(target));
  }
  // A process asks a controller with this log to register it.
  void registers(NodeId broker, Offset log_end) { registering_[broker] = std::max(registering_[broker], log_end); }

  void changed(const PartitionKey& key, const core::Partition* before, const core::Partition& after);
  // Call this after each batch that has changed the fresh replay.
  void committed();
  // Whether a process has asked for a registration since the broker was last unfenced.
  bool may_have_restarted(NodeId broker) const;

 private:
  void check_new_partition(const PartitionKey& key, const core::Partition& partition);
  void check_directories();
  void check_reassignment(const PartitionKey& key, const core::Partition& before, const core::Partition& after);

  const FreshReplay& fresh_;
  Judge& judge_;
  Story& story_;
  std::map<std::pair<std::string, PartitionIndex>, std::set<NodeSet>> targets_;
  std::map<PartitionKey, NodeSet> originals_;  // what a cancellation of a running reassignment restores
  std::map<PartitionKey, NodeSet> electable_;  // the ISR and ELR of the partitions without a leader
  std::map<NodeId, Offset> registering_;
};

}  // namespace hayward::sim
