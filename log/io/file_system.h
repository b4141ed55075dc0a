// The log normally writes and syncs in one operation (RWF_DSYNC). The kernel leaves it to each file system to obey that
// flag, and reports no error if it is ignored. FUSE with direct_io ignores it. So the log relies on the flag only on
// file systems that are known to obey it, and calls fsync on all others.
// Runs at start-up.
#pragma once

#include <linux/magic.h>
#include <sys/vfs.h>

#include <cstdint>
#include <string>

#include "log/io/names.h"

namespace hayward::log {

// The value of LogOptions::separate_sync for this log directory.
inline bool needs_separate_sync(const std::string& directory) {
  constexpr std::uint32_t zfs_magic = 0x2fc12fc1;
  struct statfs found{};
  // The folder of the partition can be a link to another file system.
  const std::string partition = join_path(directory, partition_directory_name);
  if (::statfs(partition.c_str(), &found) != 0 && ::statfs(directory.c_str(), &found) != 0) return true;
  switch (static_cast<std::uint32_t>(found.f_type)) {
    case EXT4_SUPER_MAGIC:
    case XFS_SUPER_MAGIC:
    case BTRFS_SUPER_MAGIC:
    case F2FS_SUPER_MAGIC:
    case TMPFS_MAGIC:
    case zfs_magic: return false;
    default: return true;
  }
}

}  // namespace hayward::log
