#include "tests/unit/tools/commands/recovery/power_cuts.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "schemas/runtime/assert.h"
#include "tools/lib/base/disk.h"

namespace hayward::tools::recovery {
namespace {

constexpr int cuts_at_each_step = 12;

std::function<void(int fd)> on_sync;

struct Killed {};

class WatchedSyncs {
 public:
  explicit WatchedSyncs(std::function<void(int fd)> watch) { on_sync = std::move(watch); }
  ~WatchedSyncs() { on_sync = nullptr; }
  WatchedSyncs(const WatchedSyncs&) = delete;
  WatchedSyncs& operator=(const WatchedSyncs&) = delete;
};

void bring_up_to_date(sim::SimFile& file, Bytes content) {
  const auto same = static_cast<std::size_t>(std::ranges::mismatch(content, file.cached()).in1 - content.begin());
  if (same < file.size()) file.truncate(same);
  if (same < content.size()) file.write(same, content.subspan(same));
}

}  // namespace

// No test needs the real sync, which is slow.
extern "C" int __wrap_fsync(int fd) {
  if (on_sync) on_sync(fd);
  return 0;
}

Files read_files_in(const fs::path& root) {
  Files files;
  if (!fs::exists(root)) return files;
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    const std::string name = entry.path().lexically_relative(root);
    if (entry.is_directory()) files[name + "/"];
    else files[name] = read_whole(entry.path()).value();
  }
  return files;
}

void put_files(const fs::path& root, const Files& files) {
  fs::remove_all(root);
  fs::create_directories(root);
  for (const auto& [name, content] : files) {
    if (name.ends_with('/')) fs::create_directory(root / name);
    else std::ofstream(root / name, std::ios::binary) << content;
  }
}

PowerCuts::PowerCuts(fs::path root, std::uint64_t seed)
    : root_(std::move(root)), prng_(seed), root_inode_(scan(root_)) {
  for (auto& [number, inode] : inodes_) {
    inode.file.sync();
    inode.durable_entries = inode.entries;
  }
}

PowerCuts::~PowerCuts() {
  for (const auto& [number, inode] : inodes_) ::close(inode.fd);
}

ino_t PowerCuts::scan(const fs::path& path) {
  struct stat status{};
  HAYWARD_ASSERT(::stat(path.c_str(), &status) == 0, "only this thread changes the folder");
  Inode& inode = inodes_[status.st_ino];
  if (inode.fd < 0) inode.fd = ::open(path.c_str(), O_PATH | O_CLOEXEC);
  inode.is_directory = S_ISDIR(status.st_mode);
  if (inode.is_directory) {
    inode.entries.clear();
    for (const auto& entry : fs::directory_iterator(path)) inode.entries[entry.path().filename()] = scan(entry.path());
  } else {
    bring_up_to_date(inode.file, as_bytes(read_whole(path).value()));
  }
  return status.st_ino;
}

// Edits belong to one rename if they are about the same file.
std::vector<PowerCuts::Change> PowerCuts::unsynced_changes() const {
  std::vector<Change> changes;
  const auto add = [&](const Edit& edit) {
    const auto is_related = [&](const Edit& other) {
      return (edit.before != 0 && edit.before == other.after) || (edit.after != 0 && edit.after == other.before);
    };
    Change joined{edit};
    std::erase_if(changes, [&](const Change& change) {
      if (std::ranges::none_of(change, is_related)) return false;
      joined.insert(joined.end(), change.begin(), change.end());
      return true;
    });
    changes.push_back(joined);
  };
  // The order of the names does not depend on the numbers of the inodes, so a seed always gives the same cuts.
  std::vector<ino_t> order{root_inode_};
  for (std::size_t next = 0; next < order.size(); ++next) {
    const ino_t number = order[next];
    const Inode& inode = inodes_.at(number);
    std::map<std::string, std::pair<ino_t, ino_t>> names;
    for (const auto& [name, target] : inode.durable_entries) names[name].first = target;
    for (const auto& [name, target] : inode.entries) names[name].second = target;
    for (const auto& [name, targets] : names) {
      if (targets.first != targets.second) add({number, name, targets.first, targets.second});
      for (const ino_t target : {targets.first, targets.second})
        if (target != 0 && std::ranges::count(order, target) == 0) order.push_back(target);
    }
  }
  return changes;
}

void PowerCuts::make_durable(const Change& change, Inodes& inodes) {
  for (const Edit& edit : change) {
    Entries& entries = inodes.at(edit.directory).durable_entries;
    if (edit.after == 0) entries.erase(edit.name);
    else entries[edit.name] = edit.after;
  }
}

void PowerCuts::sync(int fd) {
  scan(root_);
  struct stat status{};
  if (::fstat(fd, &status) != 0 || !inodes_.contains(status.st_ino)) return;
  inodes_.at(status.st_ino).file.sync();
  for (const Change& change : unsynced_changes())
    if (std::ranges::count(change, status.st_ino, &Edit::directory) > 0) make_durable(change, inodes_);
}

void PowerCuts::collect(Inodes& inodes, ino_t directory, const std::string& prefix, Files& files) {
  for (const auto& [name, number] : inodes.at(directory).durable_entries) {
    Inode& inode = inodes.at(number);
    if (inode.is_directory) {
      files[prefix + name + "/"];
      collect(inodes, number, prefix + name + "/", files);
    } else {
      sim::CrashCounts counts;
      inode.file.crash(prng_, counts);
      files[prefix + name] = as_text(inode.file.durable());
    }
  }
}

std::set<Files> PowerCuts::now() {
  scan(root_);
  const std::vector<Change> changes = unsynced_changes();
  std::set<Files> left;
  for (int cut = 0; cut < cuts_at_each_step; ++cut) {
    Inodes inodes = inodes_;
    // The first cut loses all changes of directories, and the second one none.
    for (const Change& change : changes)
      if (cut == 1 || (cut > 1 && prng_.chance(1, 2))) make_durable(change, inodes);
    Files files;
    collect(inodes, root_inode_, "", files);
    left.insert(std::move(files));
  }
  return left;
}

std::set<Files> PowerCuts::during(const std::function<void()>& command) {
  std::set<Files> left;
  const WatchedSyncs watched([&](int fd) {
    left.merge(now());
    sync(fd);
  });
  command();
  left.merge(now());
  return left;
}

bool PowerCuts::kill_before_sync(int number, const std::function<void()>& command) {
  const WatchedSyncs watched([&](int fd) {
    if (--number == 0) throw Killed{};
    sync(fd);
  });
  try {
    command();
    return false;
  } catch (const Killed&) {
    return true;
  }
}

}  // namespace hayward::tools::recovery
