// AssignReplicasToDirs (73): a broker reports the log directories of its replicas.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include <cstdint>
#include <functional>

#include "engine/core/control/request/context.h"
#include "schemas/messages/assign_replicas_to_dirs_request.h"
#include "schemas/messages/assign_replicas_to_dirs_response.h"

namespace hayward::core {

// Whether the broker sends heartbeats, and is not taken for crashed.
using HasSession = std::function<bool(BrokerIncarnation)>;

// A broker takes the epoch for this request from the metadata. So a new process sends it under the epoch of its
// predecessor until it has registered (docs/internals/guards.md).
enum class Sender : std::uint8_t {
  registered_process,
  unknown,        // the registered process may have ended, but its lease keeps a new one out
  without_lease,  // like `unknown`, but a new process can register at once
};

// Top-level errors: unsupported_version (metadata.version is below 17), stale_broker_epoch. Errors of a partition:
// unknown_topic_id, unknown_topic_or_partition, not_leader_or_follower (the broker has no replica of the partition),
// stale_broker_epoch (only the sender's registration or heartbeat can tell whether the log is lost; brokers try again).
// If the reported directory is offline, the replica is also removed from the ISR. A partition without a leader gets one
// if it can, by an unclean election if its topic allows that.
messages::AssignReplicasToDirsResponse assign_replicas_to_dirs(const HandlerContext& context,
                                                               const messages::AssignReplicasToDirsRequest& request,
                                                               RecordList& records, const HasSession& has_session = {},
                                                               Sender sender = Sender::registered_process);

}  // namespace hayward::core
