// A cluster that was created with Kafka 3.2 or older has no metadata.version in its log until an operator sets one. A
// new cluster has none either, and gets the level of its bootstrap records. The two must not be confused: the old
// brokers and controllers cannot read a new level, and a committed level cannot be taken back.
// Runs on shard 0.
#pragma once

#include <optional>
#include <string>

#include "engine/core/node/node_state.h"

namespace hayward::core {

// Returns an error text if the image and the batches after it contain metadata, but no metadata.version.
std::optional<std::string> refuse_unversioned_log(const NodeState& node);

}  // namespace hayward::core
