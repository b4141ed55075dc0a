// Collects the signs of life of brokers that are late after a failover (control/brokers/broker_life.h).
// Runs on shard 0 of the active controller.
#pragma once

#include "engine/core/node/node_state.h"

namespace hayward::core {

// Returns nullptr if no broker is late, or if this node knows no more about the brokers than Java's controller.
const AwaitedBrokers* awaited_brokers_for_elections(const NodeState& node);

// Call this after each event. Asks for the probes that are due, and returns when to call it again.
MonoTime poll_probes(NodeState& node, MonoTime now, Effects& out);
void note_probe_answer(NodeState& node, NodeId broker, MonoTime now);
// Call this when the leader has noted a fetch of this replica.
void note_fetch_of_late_broker(NodeState& node, NodeId replica);

Expiry expiry_of(const NodeState& node, NodeId broker, const LeasesExpired& expired, MonoTime now);

}  // namespace hayward::core
