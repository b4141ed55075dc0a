#include "tools/server/run/cgroup.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>
#include <vector>

namespace hayward::tools {
namespace {

bool has_controller(const std::string& list, const std::string& controller) {
  return ("," + list + ",").contains("," + controller + ",");
}

// The group of this process. A line has the form "4:cpu,cpuacct:/group"; version 2 has an empty list of controllers.
std::string own_cgroup(const std::string& root, const std::string& controller) {
  std::ifstream file(root + "/proc/self/cgroup");
  std::string id, controllers, group;
  while (std::getline(file, id, ':') && std::getline(file, controllers, ':') && std::getline(file, group)) {
    if (has_controller(controllers, controller)) return group;
  }
  return "";
}

// The folders of this process's group and of its parents, as far as they are mounted.
std::vector<std::string> cgroup_folders(const std::string& root, const std::string& controller) {
  std::vector<std::string> folders;
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream stream(line);
    const std::vector<std::string> words(std::istream_iterator<std::string>(stream), {});
    if (words.size() < 10) continue;
    const std::string& type = words[words.size() - 3];
    if (type != "cgroup2" && !(type == "cgroup" && has_controller(words.back(), controller))) continue;
    // A container mounts only its own part of the tree.
    const std::string mounted = words[3] == "/" ? "" : words[3];
    const std::string mount_point = root + words[4];
    std::string group = own_cgroup(root, type == "cgroup2" ? "" : controller);
    if (!(group + "/").starts_with(mounted + "/")) continue;
    for (group.erase(0, mounted.size()); !group.empty(); group.resize(group.rfind('/'))) {
      folders.push_back(mount_point + group);
    }
    folders.push_back(mount_point);
  }
  return folders;
}

}  // namespace

// Without a limit, a file is missing, or has "max" or -1. None of these gives a positive number.
CgroupLimits read_cgroup_limits(const std::string& root) {
  CgroupLimits limits;
  for (const std::string& folder : cgroup_folders(root, "cpu")) {
    std::int64_t quota = 0, period = 0;
    std::ifstream(folder + "/cpu.max") >> quota >> period;
    std::ifstream(folder + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(folder + "/cpu.cfs_period_us") >> period;
    if (quota > 0 && period > 0) limits.cores = std::clamp<std::int64_t>(quota / period, 1, limits.cores);
  }
  for (const std::string& folder : cgroup_folders(root, "memory")) {
    for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      std::int64_t bytes = 0;
      std::ifstream(folder + name) >> bytes;
      if (bytes > 0) limits.memory_bytes = std::min(limits.memory_bytes, bytes);
    }
  }
  return limits;
}

}  // namespace hayward::tools
