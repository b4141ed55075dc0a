// The limits that control groups of version 1 or 2 set for this process. The limits of all parent groups count, too.
// Runs at start-up.
#pragma once

#include <cstdint>
#include <string>

namespace hayward::tools {

struct CgroupLimits {
  std::int64_t cores = INT64_MAX;  // rounded down, but at least 1
  std::int64_t memory_bytes = INT64_MAX;
};

// `root` is put before every path.
CgroupLimits read_cgroup_limits(const std::string& root = "");

}  // namespace hayward::tools
