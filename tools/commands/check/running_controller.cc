// See running_controller.h.
#include "tools/commands/check/running_controller.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include "log/io/names.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;

// Asks without taking the lock, which would keep a controller from starting at this moment.
bool is_locked(const fs::path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return false;
  struct flock whole{};
  whole.l_type = F_WRLCK;
  whole.l_whence = SEEK_SET;
  const bool locked = ::fcntl(fd, F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
  ::close(fd);
  return locked;
}

// A process can end while its folder in /proc is read, so an error only ends the list.
std::vector<fs::path> entries_of(const fs::path& folder) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    entries.push_back(at->path());
  return entries;
}

// Compares the name first, because another file of the process may be on a network file system that hangs.
bool holds_lock(const fs::path& process, const fs::path& lock) {
  for (const fs::path& descriptor : entries_of(process / "fd")) {
    std::error_code ignored;
    if (fs::read_symlink(descriptor, ignored).filename() == lock.filename() &&
        fs::equivalent(descriptor, lock, ignored) &&
        read_file(process / "fdinfo" / descriptor.filename()).value_or("").contains("lock:"))
      return true;
  }
  return false;
}

std::set<std::uint16_t> listening_ports(const fs::path& process) {
  std::set<std::string> open_files;
  std::error_code ignored;
  for (const fs::path& descriptor : entries_of(process / "fd"))
    open_files.insert(fs::read_symlink(descriptor, ignored));
  // The columns of the tables are described in the kernel's Documentation/networking/proc_net_tcp.rst.
  constexpr std::size_t local_address = 1, state = 3, inode = 9;
  constexpr std::string_view listening = "0A";
  std::set<std::uint16_t> ports;
  for (const char* name : {"net/tcp", "net/tcp6"}) {
    std::ifstream table(process / name);
    for (std::string line; std::getline(table, line);) {
      std::istringstream words(line);
      const std::vector<std::string> row{std::istream_iterator<std::string>(words), {}};
      if (row.size() <= inode || row[state] != listening || !open_files.contains("socket:[" + row[inode] + "]"))
        continue;
      const std::string port = row[local_address].substr(row[local_address].find(':') + 1);
      ports.insert(static_cast<std::uint16_t>(std::strtoul(port.c_str(), nullptr, 16)));
    }
  }
  return ports;
}

std::optional<RunningController::Process> describe_process(const fs::path& folder) {
  RunningController::Process process;
  process.ports = listening_ports(folder);
  const auto status = read_file(folder / "status");
  if (!status) return std::nullopt;
  std::istringstream lines(*status);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string name;
    std::uint64_t number = 0;
    words >> name;
    if (name == "Uid:") words >> number >> process.user.id;  // the second number is the effective id
    if (name == "Gid:") words >> number >> process.user.group;
    if (name == "Groups:") process.user.groups.assign(std::istream_iterator<gid_t>(words), {});
    if (name == "CapAmb:" && words >> std::hex >> number)
      process.passes_on_low_ports = (number >> CAP_NET_BIND_SERVICE & 1) != 0;
  }
  return process;
}

}  // namespace

RunningController find_running_controller(const fs::path& directory) {
  std::error_code ignored;
  const fs::path lock = fs::canonical(directory / log::lock_name, ignored);
  if (!is_locked(lock)) return {};
  for (const fs::path& process : entries_of("/proc"))
    if (holds_lock(process, lock)) return {.exists = true, .process = describe_process(process)};
  return {.exists = true};
}

}  // namespace hayward::tools::check
