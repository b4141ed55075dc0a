// Finds the controller that uses a log directory now, Java's or Hayward: the process that holds the directory's lock.
#include <linux/capability.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include "log/io/names.h"
#include "tools/commands/check/check.h"
#include "tools/server/process/other_processes.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools::check {
namespace {

namespace fs = std::filesystem;

// Compares the name first, because another file of the process may be on a network file system that hangs.
bool holds_lock(const fs::path& process, const fs::path& lock) {
  for (const fs::path& descriptor : entries_in_proc(process / "fd")) {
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
  for (const fs::path& descriptor : entries_in_proc(process / "fd"))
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

std::optional<RunningController::Process> describe_process(const fs::path& folder, bool is_child) {
  RunningController::Process process;
  process.jvm = folder;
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
    if (name == "PPid:" && is_child && words >> number) process.jvm = "/proc/" + std::to_string(number);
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
  const bool is_child = has_lock_holder(directory / log::own_lock_name);
  const fs::path lock = fs::canonical(directory / (is_child ? log::own_lock_name : log::lock_name), ignored);
  if (!has_lock_holder(lock)) return {};
  for (const fs::path& process : entries_in_proc("/proc"))
    if (holds_lock(process, lock)) return {.exists = true, .process = describe_process(process, is_child)};
  return {.exists = true};
}

}  // namespace hayward::tools::check
