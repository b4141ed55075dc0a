#include "engine/core/control/partitions/eligibility.h"

#include <algorithm>

#include "engine/core/image/emptied_replicas.h"
#include "engine/core/image/image.h"

namespace hayward::core {

bool Eligibility::is_active(NodeId broker) const {
  if (contains_sorted(context_->ineligible_brokers, broker) || changed_.removes(broker)) return false;
  const Cluster& cluster = context_->image.cluster();
  if (!contains_sorted(changed_.to_add, broker)) return cluster.is_active(broker);
  const BrokerRegistration* registration = cluster.broker(broker);
  // An operation can unfence a broker in controlled shutdown, but this broker must not lead (invariant C4).
  return registration != nullptr && !registration->in_controlled_shutdown;
}

bool Eligibility::is_stopping(NodeId broker) const {
  const BrokerRegistration* registration = context_->image.cluster().broker(broker);
  return registration != nullptr && registration->in_controlled_shutdown && !registration->fenced;
}

bool Eligibility::may_lead(const Partition& partition, NodeId broker) const {
  const DirectoryId* directory = partition.directory_of(broker);
  return directory != nullptr && may_lead_in_directory(*directory, broker);
}

bool Eligibility::may_lead_in_directory(DirectoryId directory, NodeId broker) const {
  if (!is_active(broker)) return false;
  const BrokerRegistration* registration = context_->image.cluster().broker(broker);
  return registration != nullptr && has_online_dir(*context_, *registration, directory);
}

bool has_online_dir(const HandlerContext& context, const BrokerRegistration& broker, DirectoryId directory) {
  return broker.has_online_dir(directory) &&
         !std::ranges::binary_search(context.lost_directories, LostDirectory{broker.id, directory});
}

bool Eligibility::lack_their_directories(const Partition& partition, std::span<const NodeId> members) const {
  return !partition.has_leader() && std::ranges::all_of(members, [&](NodeId member) {
    const BrokerRegistration* broker = context_->image.cluster().broker(member);
    const DirectoryId* stored = partition.directory_of(member);
    return stored != nullptr && (broker == nullptr ? is_placeholder(*stored) : !broker->has_online_dir(*stored));
  });
}

DirectoryId Eligibility::reported_directory(DirectoryId stored, NodeId broker) const {
  return core::reported_directory(context_->image.cluster().broker(broker), stored);
}

bool Eligibility::is_emptied(DirectoryId stored, NodeId broker) const {
  return core::is_emptied(context_->image.cluster().broker(broker), stored);
}

DirectoryId Eligibility::default_dir(NodeId broker) const {
  const auto version = context_->image.features().metadata_version();
  if (!version || !version->directory_assignment()) return directory_migrating;
  return context_->image.cluster().default_dir(broker);
}

}  // namespace hayward::core
