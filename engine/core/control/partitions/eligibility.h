// Decides which brokers may lead a partition or join an ISR. It combines the broker registrations of the image with the
// changes that the current operation makes to brokers.
// Owner: engine/core/control; lives for one operation. Runs on shard 0.
#pragma once

#include <span>

#include "engine/core/control/request/context.h"
#include "engine/core/image/cluster.h"
#include "engine/core/image/partition.h"
#include "engine/core/image/sorted_search.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// The brokers that the current operation changes. Each list is in ascending order.
struct ChangedBrokers {
  // Brokers that are being fenced, shut down or unregistered. They are removed from ISRs and cannot lead.
  std::span<const NodeId> to_remove{};
  // Brokers that are being unfenced. They can lead, although the image still says that they are fenced.
  std::span<const NodeId> to_add{};
  // Brokers that restarted after an unclean shutdown while eligible leader replicas (ELR) are enabled. They may have
  // lost records, so they are removed from ISRs and ELRs and cannot lead.
  std::span<const NodeId> unclean_shutdown{};

  bool removes(NodeId broker) const {
    return contains_sorted(to_remove, broker) || contains_sorted(unclean_shutdown, broker);
  }
};

// Whether the broker has registered the directory and has not reported it as offline.
bool has_online_dir(const HandlerContext& context, const BrokerRegistration& broker, DirectoryId directory);

class Eligibility {
 public:
  explicit Eligibility(const HandlerContext& context, const ChangedBrokers& changed = {})
      : context_(&context), changed_(changed) {}

  // Whether the broker is registered and unfenced, and is not leaving the cluster.
  bool is_active(NodeId broker) const;
  // During the slices of its controlled shutdown, a broker is not active, but still in some ISRs.
  bool is_stopping(NodeId broker) const;
  // Whether `broker` is a replica of the partition, is active, and has the replica in an online directory.
  bool may_lead(const Partition& partition, NodeId broker) const;
  // Whether `broker` is active and `directory` is online.
  bool may_lead_in_directory(DirectoryId directory, NodeId broker) const;
  // Whether the partition has no leader, and these members of its ISR have all lost their directories. Its other
  // replicas may then have the only records, so they must not be removed (invariant C29).
  bool lack_their_directories(const Partition& partition, std::span<const NodeId> members) const;
  // See image/emptied_replicas.h for both.
  DirectoryId reported_directory(DirectoryId stored, NodeId broker) const;
  bool is_emptied(DirectoryId stored, NodeId broker) const;
  // See AwaitedBrokers for both.
  bool is_awaited(NodeId broker) const {
    return context_->awaited_brokers != nullptr && context_->awaited_brokers->is_awaited(broker);
  }
  bool is_overdue(NodeId broker) const {
    return context_->awaited_brokers != nullptr && context_->awaited_brokers->is_overdue(broker);
  }
  // The directory id of a new replica on `broker`. It is MIGRATING if the metadata version has no directory assignment.
  DirectoryId default_dir(NodeId broker) const;

  const ChangedBrokers& changed_brokers() const { return changed_; }

 private:
  const HandlerContext* context_;
  ChangedBrokers changed_;
};

}  // namespace hayward::core
