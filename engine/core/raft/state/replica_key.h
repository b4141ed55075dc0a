// Identifies a replica: its node id and, from kraft.version 1 on, the id of the directory that holds its log. A zero
// directory id means that the directory is unknown.
// Owner: engine/core/raft. Runs on shard 0.
#pragma once

#include <compare>

#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

struct ReplicaKey {
  NodeId id = no_node;
  DirectoryId directory{};
  friend constexpr auto operator<=>(const ReplicaKey&, const ReplicaKey&) = default;
};

// Whether a request for the replica `wanted` is meant for `self`. A negative id matches every replica. A zero directory
// id matches every directory.
constexpr bool addresses(const ReplicaKey& wanted, const ReplicaKey& self) {
  if (wanted.id < NodeId{0}) return true;
  return wanted.id == self.id && (wanted.directory.is_zero() || wanted.directory == self.directory);
}

// Whether both keys name the same replica. Compares the directories only if both are known.
constexpr bool same_replica(const ReplicaKey& a, const ReplicaKey& b) {
  return a.id == b.id && (a.directory == b.directory || a.directory.is_zero() || b.directory.is_zero());
}

}  // namespace hayward::core::raft
