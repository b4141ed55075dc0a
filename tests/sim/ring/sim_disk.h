// A simulated disk with a file system: directories, files (sim_file.h), and directory changes that were not synced yet.
// A disk outlives the ports (processes) that use it.
// To simulate a power failure: call SimPort::crash_now() or crash_at(), then SimDisk::crash(), and create a new port.
// To simulate a killed process: do the same without SimDisk::crash().
// A copy of a SimDisk is a backup of the disk. All paths start at the root directory.
// Owner: one simulated node.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/base/prng.h"
#include "tests/sim/ring/sim_file.h"

namespace hayward::sim {

using InodeId = std::uint64_t;

class SimDisk {
 public:
  explicit SimDisk(std::uint64_t seed);

  // --- for tests and the simulator.
  // Simulates a power failure: the seed decides for each unsynced sector, size and directory change whether it is kept
  // or lost. No descriptor may be open.
  void crash();
  // Simulates a new, empty disk.
  void wipe();
  std::uint64_t capacity_bytes = UINT64_MAX;
  // true: directory changes reach the disk in order, as with a journal; false: in any order.
  bool changes_in_order = true;
  // put() creates a file with this content, and put_directory() a directory. Both also create missing parent
  // directories. Everything is durable immediately.
  void put(std::string_view path, std::string_view content);
  void put_directory(std::string_view path);
  bool exists(std::string_view path) const;
  // content() returns the bytes that a read would return. durable_content() returns only the bytes that would survive a
  // power loss. Both return "" if the file does not exist.
  std::string content(std::string_view path) const;
  std::string durable_content(std::string_view path) const;
  // The file itself, so that tests can damage it; nullptr if it does not exist.
  SimFile* file(std::string_view path);
  std::uint64_t used_bytes() const;
  const CrashCounts& crash_counts() const { return crash_counts_; }

  // --- for SimPort. These functions work like the system calls and return 0 or more, or -errno.
  int open(std::string_view path, int flags, InodeId& out);
  void retain(InodeId id);  // one more descriptor or operation uses the inode
  void release(InodeId id);
  bool is_directory(InodeId id) const { return inode(id).directory; }
  SimFile& file(InodeId id) { return inode(id).file; }
  // Returns the number of written bytes. If the disk is nearly full, this is less than the size of `bytes`.
  std::int64_t write(InodeId id, std::uint64_t offset, Bytes bytes);
  void sync(InodeId id);
  int rename(std::string_view from, std::string_view to);
  int unlink(std::string_view path);
  int make_directory(std::string_view path);
  std::int64_t file_size(std::string_view path) const;
  int list(std::string_view path, std::vector<std::string>& names) const;
  // Locks belong to open file descriptions. `holder` is the number of such a description. It must not be 0.
  int try_lock(InodeId id, std::uint64_t holder);
  void unlock(InodeId id, std::uint64_t holder);
  std::uint64_t next_holder() { return ++last_holder_; }

 private:
  static constexpr InodeId root = 1;

  using Entries = std::map<std::string, InodeId, std::less<>>;
  struct Inode {
    bool directory = false;
    SimFile file;
    Entries entries;          // the directory as processes see it
    Entries durable_entries;  // the directory as it is on the disk
    unsigned open_count = 0;
    unsigned links = 0;  // number of names in `entries`
    std::uint64_t lock_holder = 0;
  };
  struct Edit {
    InodeId directory;
    std::string name;
    InodeId target;  // 0 if the name is removed
  };
  using Change = std::vector<Edit>;  // all edits or none reach the disk
  struct Place {
    InodeId directory = 0;  // 0 if a parent directory does not exist
    std::string_view name;  // empty for the root directory
    InodeId target = 0;     // 0 if the name does not exist
  };

  const Inode& inode(InodeId id) const;
  Inode& inode(InodeId id);
  Place find(std::string_view path) const;
  InodeId create(const Place& place, bool directory);
  void apply(Change change);
  void apply_on_disk(const Change& change);
  void sync_directory(InodeId id);
  void collect_garbage();
  // The largest size that the free space allows for this file.
  std::uint64_t max_size(const SimFile& file) const;

  Prng prng_;
  std::map<InodeId, Inode> inodes_;
  std::vector<Change> unsynced_;
  InodeId last_inode_ = 0;
  std::uint64_t last_holder_ = 0;
  CrashCounts crash_counts_;
};

}  // namespace hayward::sim
