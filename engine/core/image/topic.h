// One topic of the image. The class Topics stores its partitions.
// Owner: engine/core/image. Runs on shard 0.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/core/image/partition.h"
#include "schemas/runtime/ids.h"

namespace hayward::core {

struct Topic {
  TopicId id;
  std::string name;
  TopicOrdinal ordinal = 0;
  std::vector<std::uint32_t> slots;  // the partitions in ascending order of index; use Topics::partition for lookups
};

}  // namespace hayward::core
