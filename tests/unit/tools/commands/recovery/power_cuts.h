// Shows what a power cut can leave of a real folder while a tool changes it.
//
// The tools use blocking calls, so they cannot run on a SimDisk. Instead, the linker sends each fsync() of this program
// here. Before each sync, the folder is compared with what the earlier syncs have made durable. A power cut keeps any
// part of the difference: single sectors and sizes of files (SimFile), and single changes of directories, in any order.
// A cut between two syncs only has fewer changes to choose from, so it needs no step of its own.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/ring/sim_file.h"

namespace hayward::tools::recovery {

// The content of each file, by its relative path. The path of a directory ends with a slash.
using Files = std::map<std::string, std::string>;
Files read_files_in(const std::filesystem::path& root);
// Afterwards, `root` has only these files.
void put_files(const std::filesystem::path& root, const Files& files);

class PowerCuts {
 public:
  // What `root` has now counts as durable.
  PowerCuts(std::filesystem::path root, std::uint64_t seed);
  ~PowerCuts();
  PowerCuts(const PowerCuts&) = delete;
  PowerCuts& operator=(const PowerCuts&) = delete;

  // Runs `command`, and returns what cuts at each of its steps have left.
  std::set<Files> during(const std::function<void()>& command);
  // Ends `command` before this sync (from 1), as a signal would: its changes stay visible, but are not durable. Returns
  // false if the command has fewer syncs.
  bool kill_before_sync(int number, const std::function<void()>& command);
  // What cuts at this moment leave.
  std::set<Files> now();

 private:
  using Entries = std::map<std::string, ino_t>;
  struct Inode {
    int fd = -1;  // while it is open, no other file gets its number
    bool is_directory = false;
    sim::SimFile file;
    Entries entries, durable_entries;
  };
  struct Edit {
    ino_t directory;
    std::string name;
    ino_t before, after;  // 0: the name does not exist
  };
  using Change = std::vector<Edit>;  // all edits of a rename reach the disk, or none
  using Inodes = std::map<ino_t, Inode>;

  ino_t scan(const std::filesystem::path& path);
  std::vector<Change> unsynced_changes() const;
  static void make_durable(const Change& change, Inodes& inodes);
  void sync(int fd);
  void collect(Inodes& inodes, ino_t directory, const std::string& prefix, Files& files);

  std::filesystem::path root_;
  Prng prng_;
  Inodes inodes_;
  ino_t root_inode_;
};

}  // namespace hayward::tools::recovery
