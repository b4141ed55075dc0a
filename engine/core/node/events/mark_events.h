// The events about the marks of brokers (marks.h). Each function is called before its record is replayed.
// Runs on shard 0.
#pragma once

#include "engine/core/node/node_state.h"
#include "schemas/records/frame.h"

namespace hayward::core::events {

// For a ConfigRecord. Adds an event if the record sets or removes a mark.
void note_changed_mark(NodeState& node, const records::Frame& frame, Offset offset);

// For a RegisterBrokerRecord. A mark belongs to an id, so it may have been meant for an earlier broker with this id.
void note_inherited_marks(NodeState& node, const records::Frame& frame, Offset offset);

// For an UnregisterBrokerRecord. Adds an event for each mark that the records before it have not removed.
void note_kept_marks(NodeState& node, NodeId broker, Offset offset, const Caller& by);

}  // namespace hayward::core::events
