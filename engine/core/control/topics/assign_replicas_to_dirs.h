// AssignReplicasToDirs (73): a broker reports the log directories of its replicas.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <functional>

#include "engine/core/control/request/context.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"

namespace hayward::core {

// Whether the broker sends heartbeats, and is not taken for crashed.
using HasSession = std::function<bool(BrokerIncarnation)>;

// Top-level errors: unsupported_version (metadata.version is below 17), stale_broker_epoch. Errors of a partition:
// unknown_topic_id, unknown_topic_or_partition, not_leader_or_follower (the broker has no replica of the partition). If
// the reported directory is offline, the replica is also removed from the ISR. A partition without a leader gets one if
// it can, by an unclean election if its topic allows that.
messages::AssignReplicasToDirsResponse assign_replicas_to_dirs(const HandlerContext& context,
                                                               const messages::AssignReplicasToDirsRequest& request,
                                                               RecordList& records, const HasSession& has_session = {});

}  // namespace hayward::core
