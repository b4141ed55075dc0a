// Names brokers that send heartbeats, but no longer apply the metadata log. This is what a disk that hangs looks like:
// the broker keeps its lease, while the producers of its partitions wait. A broker that is only slow looks the same, so
// the controller only warns. Runs on shard 0 of the active controller.
#pragma once

#include "engine/core/node/node_state.h"

namespace hayward::core {

void note_progress_of_brokers(NodeState& node, const BrokerContacts& contacts, Effects& out);

}  // namespace hayward::core
