#include "engine/core/control/topics/assign_replicas_to_dirs.h"

#include <algorithm>
#include <vector>

#include "engine/core/control/partitions/broker_epoch.h"
#include "engine/core/control/partitions/leader_and_isr.h"
#include "engine/core/image/image.h"

namespace hayward::core {
namespace {

using messages::AssignReplicasToDirsRequest;
using messages::AssignReplicasToDirsResponse;

// Whether the replica was in a directory that its broker no longer has, and nothing shows that its log was copied.
// If the registration lacks the reported directory, it may be that of the sender's predecessor, and proves nothing.
bool has_lost_directory(const HandlerContext& context, const BrokerRegistration& broker, DirectoryId stored,
                        DirectoryId reported) {
  if (stored == reported || is_reserved(reported)) return false;
  if (std::ranges::binary_search(context.copied_directories, LostDirectory{broker.id, stored})) return false;
  return !broker.has_online_dir(stored) || (!is_reserved(stored) && !broker.has_online_dir(reported));
}

// A new process that lacks one of the registered directories creates empty logs in the others. Its report of them looks
// exactly like this move.
bool is_move(const BrokerRegistration& broker, DirectoryId stored, DirectoryId reported) {
  const auto is_registered = [&](DirectoryId each) { return !is_reserved(each) && broker.has_online_dir(each); };
  return stored != reported && is_registered(stored) && is_registered(reported);
}

// An empty broker has no logs to load, so it tends to be ready before one that has the records. That one is elected
// when it is unfenced.
bool has_starting_replica(const Partition& partition, const HandlerContext& context, const HasSession& has_session) {
  return std::ranges::any_of(partition.replicas(), [&](NodeId id) {
    const BrokerRegistration* broker = context.image.cluster().broker(id);
    return broker != nullptr && broker->fenced && !broker->in_controlled_shutdown &&
           broker->has_online_dir(*partition.directory_of(id)) && has_session && has_session({id, broker->epoch});
  });
}

ErrorCode assign(const BrokerRegistration& broker, Sender sender, DirectoryId directory, const Topic* topic,
                 const Partition* partition, const HasSession& has_session, PartitionChanges& changes) {
  if (topic == nullptr) return ErrorCode::unknown_topic_id;
  if (partition == nullptr) return ErrorCode::unknown_topic_or_partition;
  if (!changes.now(*partition).is_replica(broker.id)) return ErrorCode::not_leader_or_follower;
  const DirectoryId stored = *changes.now(*partition).directory_of(broker.id);
  if (sender != Sender::registered_process && is_move(broker, stored, directory)) return ErrorCode::stale_broker_epoch;
  // Without a lease, the broker is in no ISR that this report could save, and its registration will show what it has.
  if (sender == Sender::without_lease && stored != directory && !is_reserved(directory) &&
      !broker.has_online_dir(directory))
    return ErrorCode::stale_broker_epoch;
  const bool is_lost = has_lost_directory(changes.context(), broker, stored, directory);
  ChangedBrokers leaving;
  if (is_lost && !broker.has_online_dir(directory)) {
    // Only without this broker does the partition show whether it keeps a leader, or needs a placeholder.
    leaving.to_remove = {&broker.id, 1};
    update_leader_and_isr(*partition, leaving, changes);
  }
  const Eligibility eligibility(changes.context(), leaving);
  PartitionChangeBuilder builder(changes.now(*partition), topic->id, eligibility, changes.rules_of(*topic));
  if (is_lost) builder.directory_after_loss(broker.id, directory);
  else builder.directory(broker.id, directory);
  // The election at the broker's return had to pass this replica over.
  const Partition& now = changes.now(*partition);
  if (!now.has_leader() && !has_starting_replica(now, changes.context(), has_session))
    builder.election(changes.election_of(*topic));
  changes.add(*partition, builder);
  return ErrorCode::none;
}

}  // namespace

AssignReplicasToDirsResponse assign_replicas_to_dirs(const HandlerContext& context,
                                                     const AssignReplicasToDirsRequest& request, RecordList& records,
                                                     const HasSession& has_session, Sender sender) {
  AssignReplicasToDirsResponse response;
  const Cluster& cluster = context.image.cluster();
  if (!records.metadata_version().directory_assignment()) {
    response.error_code = ErrorCode::unsupported_version;
    return response;
  }
  if (!is_current_broker(cluster, request.broker_id, request.broker_epoch)) {
    response.error_code = ErrorCode::stale_broker_epoch;
    return response;
  }
  const BrokerRegistration& broker = *cluster.broker(request.broker_id);
  PartitionChanges changes(context, records);
  std::vector<const Partition*> offline;  // partitions that the broker stores in an offline directory
  for (const auto& directory : request.directories) {
    auto& directory_answer = response.directories.push_back(context.arena);
    directory_answer.id = directory.id;
    const bool online = has_online_dir(context, broker, directory.id);
    for (const auto& topic_data : directory.topics) {
      auto& topic_answer = directory_answer.topics.push_back(context.arena);
      topic_answer.topic_id = topic_data.topic_id;
      const Topic* topic = changes.topics().find(topic_data.topic_id);
      for (const auto& data : topic_data.partitions) {
        auto& answer = topic_answer.partitions.push_back(context.arena);
        answer.partition_index = data.partition_index;
        const Partition* partition =
            topic == nullptr ? nullptr : changes.topics().partition(*topic, data.partition_index);
        answer.error_code = assign(broker, sender, directory.id, topic, partition, has_session, changes);
        if (answer.error_code == ErrorCode::none && !online) offline.push_back(partition);
      }
    }
  }
  const NodeId to_remove[] = {request.broker_id};
  for (const Partition* partition : offline) update_leader_and_isr(*partition, {.to_remove = to_remove}, changes);
  return response;
}

}  // namespace hayward::core
