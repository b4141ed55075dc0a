// One topic of the image. The class Topics stores its partitions.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/core/image/partition.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

// All that the minimum ISR needs to know about a partition that has a leader, but not all its replicas in sync.
struct IsrShape {
  NodeId leader;
  std::int32_t in_sync = 0;
  bool only_copies = false;  // all missing replicas are new ones of a move
  friend bool operator==(const IsrShape&, const IsrShape&) = default;
};

struct ShortIsrs {
  IsrShape shape;
  std::int32_t partitions = 0;
};

struct Topic {
  TopicId id;
  std::string name;
  TopicOrdinal ordinal = 0;
  std::int32_t min_isr = 0;          // its own min.insync.replicas; 0: not set
  std::vector<std::uint32_t> slots;  // the partitions in ascending order of index; use Topics::partition for lookups
  // For MinIsrIndex, which keeps it sorted. It is null for a healthy topic, which keeps most topics small.
  std::unique_ptr<std::vector<ShortIsrs>> short_isrs;
};

}  // namespace hayward::core
