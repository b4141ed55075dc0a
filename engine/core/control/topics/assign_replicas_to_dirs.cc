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
bool has_lost_directory(const HandlerContext& context, NodeId broker, DirectoryId stored, DirectoryId reported) {
  if (stored == reported || is_reserved(reported)) return false;
  return !context.image.cluster().broker(broker)->has_online_dir(stored) &&
         !std::ranges::binary_search(context.copied_directories, LostDirectory{broker, stored});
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

ErrorCode assign(NodeId broker, DirectoryId directory, const Topic* topic, const Partition* partition,
                 const HasSession& has_session, PartitionChanges& changes) {
  if (topic == nullptr) return ErrorCode::unknown_topic_id;
  if (partition == nullptr) return ErrorCode::unknown_topic_or_partition;
  if (!changes.now(*partition).is_replica(broker)) return ErrorCode::not_leader_or_follower;
  const Eligibility eligibility(changes.context());
  PartitionChangeBuilder builder(changes.now(*partition), topic->id, eligibility, changes.rules_of(*topic));
  if (has_lost_directory(changes.context(), broker, *changes.now(*partition).directory_of(broker), directory))
    builder.directory_after_loss(broker, directory);
  else builder.directory(broker, directory);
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
                                                     const HasSession& has_session) {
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
  PartitionChanges changes(context, records);
  std::vector<const Partition*> offline;  // partitions that the broker stores in an offline directory
  for (const auto& directory : request.directories) {
    auto& directory_answer = response.directories.push_back(context.arena);
    directory_answer.id = directory.id;
    const bool online = has_online_dir(context, *cluster.broker(request.broker_id), directory.id);
    for (const auto& topic_data : directory.topics) {
      auto& topic_answer = directory_answer.topics.push_back(context.arena);
      topic_answer.topic_id = topic_data.topic_id;
      const Topic* topic = changes.topics().find(topic_data.topic_id);
      for (const auto& data : topic_data.partitions) {
        auto& answer = topic_answer.partitions.push_back(context.arena);
        answer.partition_index = data.partition_index;
        const Partition* partition =
            topic == nullptr ? nullptr : changes.topics().partition(*topic, data.partition_index);
        answer.error_code = assign(request.broker_id, directory.id, topic, partition, has_session, changes);
        if (answer.error_code == ErrorCode::none && !online) offline.push_back(partition);
      }
    }
  }
  const NodeId to_remove[] = {request.broker_id};
  for (const Partition* partition : offline) update_leader_and_isr(*partition, {.to_remove = to_remove}, changes);
  return response;
}

}  // namespace hayward::core
