// Decides how many shards to run, and on which cores.
// Owner: tools. Runs at start-up.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/server/config/server_config.h"

namespace hayward::tools {

// The configured number of shards. By default, one for each core that the CPU affinity and the cgroup quota allow, but
// at most 4.
std::uint16_t shard_count(const config::ShardSettings& settings);

// Returns a core for each shard, from the cores that the CPU affinity allows.
std::vector<int> cores_to_pin(std::uint16_t shards);

}  // namespace hayward::tools
