// Decides which of the brokers that are being drained (marks.h) a placement can do without.
// Runs on shard 0.
//
// A replica on a draining broker costs one more copy later. A refused topic, or a partition that begins with too few
// replicas in sync, harms an application at once. So a draining broker is still used in three cases:
// 1. It is active, and a replica would otherwise go to a fenced broker of its rack.
// 2. It is active, and fewer active brokers than replicas would be left.
// 3. It is fenced, and fewer brokers than replicas would be left.
// The number of racks is no reason: if a whole rack is being drained, its replicas have to go to the others anyway.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "engine/core/image/rack_layout.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// `layout` has at least `replication_factor` brokers, of which one is active. The same is true without the returned
// brokers. `draining` and the result are in ascending order.
std::vector<NodeId> spared_brokers(const RackLayout& layout, std::span<const NodeId> draining,
                                   std::size_t replication_factor);

}  // namespace hayward::core
