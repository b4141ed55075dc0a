// Reads random trees of control groups: of both versions, with limits at any level, and mounted whole or in part.
#include "tools/server/run/cgroup.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "engine/base/prng.h"
#include "tests/unit/temporary_folder.h"

namespace hayward::tools {
namespace {

TEST(Cgroup, TheSmallestLimitOfAllLevelsCounts) {
  const TemporaryFolder temporary;
  const std::string root = temporary.path_of("root");
  const auto put = [&](const std::string& folder, const char* name) {
    std::filesystem::create_directories(root + folder);
    return std::ofstream(root + folder + "/" + name);
  };
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    Prng prng(seed);
    const bool version_1 = seed % 2 == 0;
    const std::string mounted = seed % 4 < 2 ? "" : "/docker/a:b";
    CgroupLimits expected;
    std::string group;
    for (std::uint64_t level = 0; level <= seed % 3; ++level) {
      if (level > 0) group += "/below";
      const bool limited = prng.below(3) > 0;
      const auto quota = static_cast<std::int64_t>(1000 + prng.below(300'000));
      const auto bytes = static_cast<std::int64_t>(1 + prng.below(9000)) << 20;
      if (version_1) {
        put("/cpu" + group, "cpu.cfs_quota_us") << (limited ? quota : -1) << "\n";
        put("/cpu" + group, "cpu.cfs_period_us") << "50000\n";
        put("/memory" + group, "memory.limit_in_bytes") << (limited ? bytes : INT64_MAX) << "\n";
      } else {
        put("/unified" + group, "cpu.max") << (limited ? std::to_string(quota) : "max") << " 50000\n";
        put("/unified" + group, level == 1 ? "memory.high" : "memory.max") << (limited ? std::to_string(bytes) : "max");
      }
      if (!limited) continue;
      expected.cores = std::min(expected.cores, std::max<std::int64_t>(quota / 50'000, 1));
      expected.memory_bytes = std::min(expected.memory_bytes, bytes);
    }
    const std::string own = mounted.empty() && group.empty() ? "/" : mounted + group;
    const std::string top = mounted.empty() ? "/" : mounted;
    put("/proc/self", "cgroup") << "10:cpuset:/other\n4:cpu,cpuacct:" << own << "\n3:memory:" << own << "\n0::" << own
                                << "\n";
    put("/proc/self", "mountinfo") << "1 0 8:1 / / rw - ext4 /dev/sda rw\n"
                                   << "2 1 0:2 " << top << " /cpu rw shared:9 - cgroup cgroup rw,cpu,cpuacct\n"
                                   << "3 1 0:3 " << top << " /memory rw - cgroup cgroup rw,memory\n"
                                   << "4 1 0:4 " << top << " /unified rw - cgroup2 cgroup2 rw\n";
    const CgroupLimits found = read_cgroup_limits(root);
    EXPECT_EQ(found.cores, expected.cores) << "seed " << seed;
    EXPECT_EQ(found.memory_bytes, expected.memory_bytes) << "seed " << seed;
    std::filesystem::remove_all(root);
  }
  EXPECT_EQ(read_cgroup_limits(root).cores, INT64_MAX) << "without /proc, there is no limit";
}

}  // namespace
}  // namespace hayward::tools
