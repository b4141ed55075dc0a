// In combined mode, a broker and a controller have the same node id. Java gives them one Raft client, but beside
// Hayward the broker needs its own, and Raft must not take it for the voter. So it fetches the log under an alias, as
// an ordinary observer. It registers and sends heartbeats with its true id.
#pragma once

#include <cstdint>

#include "schemas/runtime/ids.h"

namespace hayward::core {

inline constexpr std::int32_t alias_offset = 1'000'000'000;

// Returns no_node if the id is too large for an alias.
constexpr NodeId alias_of(NodeId node) {
  return node.value < 0 || node.value > INT32_MAX - alias_offset ? no_node : NodeId{node.value + alias_offset};
}

// The node whose alias this would be, or no_node. Real ids can be as large, so the caller must know that node as a
// controller.
constexpr NodeId node_with_alias(NodeId replica) {
  return replica.value < alias_offset ? no_node : NodeId{replica.value - alias_offset};
}

}  // namespace hayward::core
