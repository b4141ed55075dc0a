// See other_processes.h.
#include "tools/server/process/other_processes.h"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include "log/io/names.h"

namespace hayward::tools {

namespace fs = std::filesystem;

bool has_lock_holder(const fs::path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return false;
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  const bool locked = ::fcntl(fd, F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
  ::close(fd);
  return locked;
}

std::vector<fs::path> entries_in_proc(const fs::path& folder) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    entries.push_back(at->path());
  return entries;
}

std::vector<std::string> arguments_in_proc(const fs::path& file) {
  std::ifstream stream(file);
  std::vector<std::string> arguments;
  for (std::string argument; std::getline(stream, argument, '\0');) arguments.push_back(argument);
  return arguments;
}

std::optional<std::string> find_other_writer(const fs::path& directory) {
  std::error_code ignored;
  const fs::path folder = fs::canonical(directory / log::partition_directory_name, ignored);
  const fs::path self = fs::read_symlink("/proc/self", ignored);
  for (const fs::path& process : entries_in_proc("/proc")) {
    if (process.filename() == self || fs::is_symlink(process, ignored)) continue;
    for (const fs::path& descriptor : entries_in_proc(process / "fd")) {
      // The names come first, because another file of the process may be on a network file system that hangs.
      const fs::path file = fs::read_symlink(descriptor, ignored);
      if (file.extension() != log::log_suffix || file.parent_path().filename() != folder.filename()) continue;
      const fs::perms mode = fs::symlink_status(descriptor, ignored).permissions();
      if ((mode & fs::perms::owner_write) != fs::perms::none &&
          fs::equivalent(descriptor, folder / file.filename(), ignored))
        return process.filename();
    }
  }
  return std::nullopt;
}

}  // namespace hayward::tools
