// Indexes of partitions by broker: which partitions a broker leads, replicates, and so on. With them, the cost of work
// on one broker does not depend on the size of the cluster. The class Topics updates them with each change.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "engine/core/image/lookup_cache.h"
#include "engine/core/image/partition.h"
#include "engine/core/image/slot_set.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

class PartitionIndexes {
 public:
  struct Broker {
    SlotSet leads;
    SlotSet in_isr;
    SlotSet replica;
    SlotSet in_elr;
    SlotSet leaderless;  // partitions without a leader that have a replica on this broker
    SlotSet copying;     // see Partition::is_copying()
    bool empty() const {
      return leads.empty() && in_isr.empty() && replica.empty() && in_elr.empty() && leaderless.empty() &&
             copying.empty();
    }
  };

  // Called when the partition in `slot` has changed from `before` to `now`. `before` is nullptr if the partition was
  // added, and `now` is nullptr if it was removed.
  void update(std::uint32_t slot, const Partition* before, const Partition* now);

  // Returns empty sets for a broker without partitions.
  const Broker& broker(NodeId id) const;
  const std::map<NodeId, Broker>& brokers() const { return brokers_; }
  const SlotSet& leaderless() const { return leaderless_; }
  const SlotSet& imbalanced() const { return imbalanced_; }    // partitions whose leader is not the preferred replica
  const SlotSet& reassigning() const { return reassigning_; }  // partitions whose replicas are being changed
  // Grows whenever a broker gets or loses a replica.
  std::uint64_t replica_changes() const { return replica_changes_; }
  // Counts the new leaders of existing partitions.
  std::uint64_t leader_changes() const { return leader_changes_; }

  std::size_t heap_bytes() const;

 private:
  void update_members(std::uint32_t slot, SlotSet Broker::* set, std::span<const NodeId> before,
                      std::span<const NodeId> now);
  Broker& find_or_add(NodeId id);

  std::map<NodeId, Broker> brokers_;
  mutable LookupCache<NodeId, Broker> by_id_;
  SlotSet leaderless_;
  SlotSet imbalanced_;
  SlotSet reassigning_;
  std::uint64_t replica_changes_ = 0;
  std::uint64_t leader_changes_ = 0;
};

}  // namespace hayward::core
