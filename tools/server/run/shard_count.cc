// See shard_count.h.
#include "tools/server/run/shard_count.h"

#include <sched.h>

#include <algorithm>

#include "tools/server/run/cgroup.h"

namespace hayward::tools {
namespace {

constexpr int most_shards_by_default = 4;

std::vector<int> allowed_cores() {
  cpu_set_t set;
  CPU_ZERO(&set);
  std::vector<int> cores;
  if (sched_getaffinity(0, sizeof set, &set) != 0) return cores;
  for (int core = 0; core < CPU_SETSIZE; ++core) {
    if (CPU_ISSET(core, &set)) cores.push_back(core);
  }
  return cores;
}

}  // namespace

std::uint16_t shard_count(const config::ShardSettings& settings) {
  if (settings.count > 0) return static_cast<std::uint16_t>(settings.count);
  const auto cores = std::min<std::int64_t>(std::ssize(allowed_cores()), read_cgroup_limits().cores);
  return static_cast<std::uint16_t>(std::clamp<std::int64_t>(cores, 1, most_shards_by_default));
}

std::vector<int> cores_to_pin(std::uint16_t shards) {
  const std::vector<int> cores = allowed_cores();
  std::vector<int> result;
  for (std::size_t i = 0; i < shards; ++i) result.push_back(cores.empty() ? -1 : cores[i % cores.size()]);
  return result;
}

}  // namespace hayward::tools
