// See shrink_file.h.
#include "engine/host/ring/shrink_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>

namespace hayward::ring {
namespace {

bool is_large_with_one_name(const struct stat& status, off_t bytes) {
  return S_ISREG(status.st_mode) && status.st_nlink == 1 && status.st_size > bytes;
}

// The kernel grants a write lease only if the file is open nowhere else. If somebody opens it during the lease, this
// process gets a signal. The usual one, SIGIO, would end the process; SIGURG is ignored.
bool is_only_descriptor(int fd) {
  return ::fcntl(fd, F_SETSIG, SIGURG) == 0 && ::fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

bool shrink_unused_file(const char* path, std::uint64_t bytes) {
  const auto step = static_cast<off_t>(bytes);
  struct stat status{};
  if (::lstat(path, &status) != 0 || !is_large_with_one_name(status, step)) return false;
  if ((status.st_mode & S_IWUSR) == 0) ::chmod(path, S_IRUSR | S_IWUSR);  // snapshots are read-only
  const int fd = ::open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (fd < 0) return false;
  // Without the sync, a file system with a journal would free the blocks of many steps together.
  const bool shrunk = is_only_descriptor(fd) && ::fstat(fd, &status) == 0 && is_large_with_one_name(status, step) &&
                      ::ftruncate(fd, status.st_size - step) == 0 && ::fsync(fd) == 0;
  ::close(fd);
  return shrunk;
}

}  // namespace hayward::ring
