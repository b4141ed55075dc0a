// CreateTopics (19): creates topics with their configs and partitions, in one atomic batch.
// Owner: engine/core/control. Runs on shard 0 of the active controller.
#pragma once

#include "engine/core/control/request/context.h"
#include "schemas/messages/create_topics_request.h"
#include "schemas/messages/create_topics_response.h"

namespace hayward::core {

// For each topic, writes a TopicRecord, then its ConfigRecords and PartitionRecords. A topic that fails writes nothing
// and does not affect the other topics. Errors of a topic: invalid_request (the request lists it twice, it is
// __cluster_metadata, or it has both an assignment and a partition count or replication factor),
// invalid_topic_exception (invalid name, or a name that collides with another topic), topic_already_exists,
// invalid_config, invalid_replica_assignment, invalid_replication_factor, invalid_partitions,
// topic_authorization_failed, throttling_quota_exceeded. If the request needs more than 10,000 partitions or records,
// or more than one batch, every topic gets policy_violation and nothing is written. A request with `validate_only`
// writes nothing, so the size of a batch does not limit it.
messages::CreateTopicsResponse create_topics(const HandlerContext& context,
                                             const messages::CreateTopicsRequest& request, RecordList& records);

}  // namespace hayward::core
