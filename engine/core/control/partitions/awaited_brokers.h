// The unfenced brokers that have sent no heartbeat since this controller became active (invariant L15).
// Owner: BrokerStates. Runs on shard 0.
//
// Such a broker may not have found this controller, and then acts on old metadata. That is harmless until one of its
// partitions changes: it does not know that it leads, whom it must follow, or that a replica has left its ISR. So
// elections avoid it, and it is worth a longer lease only while no partition would be better off without it.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "engine/core/image/partition.h"
#include "schemas/records/partition_change_record.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class AwaitedBrokers {
 public:
  void add(NodeId broker) { brokers_[broker] = {}; }
  void remove(NodeId broker) { brokers_.erase(broker); }
  bool empty() const { return brokers_.empty(); }
  bool has(NodeId broker) const;

  // A broker is overdue if its lease goes on, although Java's controller would have fenced it.
  void note_overdue(NodeId broker) { brokers_.at(broker).is_overdue = true; }
  bool is_overdue(NodeId broker) const;

  // `min_isr` is min.insync.replicas of the partition.
  void note_change(const Partition& before, const records::PartitionChangeRecord& change, std::size_t min_isr);
  // Whether a partition has changed so that it waits for this broker, and enough others could now do its work.
  bool holds_up_partition(NodeId broker, const std::function<bool(NodeId)>& can_serve) const;

 private:
  // A waiting partition would work without the broker if this many of these other brokers can serve.
  using Substitutes = std::pair<std::size_t, std::vector<NodeId>>;
  struct Awaited {
    bool is_overdue = false;
    std::set<Substitutes> waiting;
  };

  std::map<NodeId, Awaited> brokers_;
};

}  // namespace hayward::core
