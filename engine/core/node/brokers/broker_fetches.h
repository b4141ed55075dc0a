// Tells which fetches of the metadata log come from which broker. A pure broker fetches with its own id, the broker of
// Java's combined node through its voter, and the broker beside Hayward under an alias (broker_alias.h).
// Runs on shard 0.
#pragma once

#include <optional>

#include "engine/base/time.h"
#include "engine/core/effect.h"
#include "engine/core/event.h"

namespace hayward::core {

struct NodeState;

// Returns `replica` itself unless it is an alias.
NodeId broker_of_replica(const NodeState& node, NodeId replica);

// When the broker's process has last fetched from this leader. Hayward's voter is another process than its broker, so
// its fetches do not count.
std::optional<MonoTime> last_fetch_by_process_of(const NodeState& node, NodeId broker);
std::optional<MonoTime> last_fetch_under_alias(const NodeState& node, NodeId broker);

// Passes the news to the BrokerWatch, under the broker's true id.
void note_connection(NodeState& node, ConnectionNews news, MonoTime now, Effects& out);

}  // namespace hayward::core
