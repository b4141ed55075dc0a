// See private_copy.h.
#include "tools/lib/log_copy/private_copy.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace hayward::tools::recovery {
namespace {

std::atomic<const char*> present_copy{nullptr};

// Unlike std::filesystem, this allocates nothing, so a signal handler can call it.
void remove_tree(int parent, const char* name) {
  if (std::strcmp(name, ".") == 0 || std::strcmp(name, "..") == 0 || ::unlinkat(parent, name, 0) == 0) return;
  const int folder = ::openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (folder < 0) return;
  alignas(dirent64) char entries[4096];
  for (ssize_t size = 0; (size = ::getdents64(folder, entries, sizeof entries)) > 0;) {
    decltype(dirent64::d_reclen) length = 0;
    for (const char* entry = entries; entry < entries + size; entry += length) {
      std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
      remove_tree(folder, entry + offsetof(dirent64, d_name));
    }
  }
  ::close(folder);
  ::unlinkat(parent, name, AT_REMOVEDIR);
}

void remove_and_end(int number) {
  const int error = errno;
  if (const char* path = present_copy.load()) remove_tree(AT_FDCWD, path);
  std::signal(number, SIG_DFL);
  std::raise(number);
  errno = error;
}

void remove_at_signals() {
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE}) {
    if (std::signal(number, remove_and_end) == SIG_IGN) std::signal(number, SIG_IGN);  // as under nohup
  }
}

// A container with a read-only root may have no writable folder but /dev/shm, which is small and counts as memory.
std::string temporary_folder() {
  for (const char* variable : {"TMPDIR", "TMP", "TEMP", "TEMPDIR"}) {
    if (const char* chosen = std::getenv(variable); chosen != nullptr && *chosen != '\0') return chosen;
  }
  for (const char* usual : {"/tmp", "/var/tmp", "/dev/shm"}) {
    if (::access(usual, W_OK | X_OK) == 0) return usual;
  }
  return "/tmp";
}

}  // namespace

PrivateCopy::PrivateCopy() : path_(temporary_folder() + "/hayward-XXXXXX") {
  sigset_t all, before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  remove_at_signals();
  present_copy = ::mkdtemp(path_.data());
  const std::string reason = std::strerror(errno);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (present_copy == nullptr)
    throw Stop(exit_failed, "cannot create " + path_ + ": " + reason + ". Set TMPDIR to a writable directory");
}

PrivateCopy::PrivateCopy(std::string path) : path_(std::move(path)) {
  fs::remove_all(path_);
  remove_at_signals();
  present_copy = path_.c_str();
}

Copy PrivateCopy::fetch(BackupOptions source) const {
  source.directory = path_;
  source.quiet = source.is_temporary = true;
  try {
    back_up(source);
  } catch (const Stop& stop) {
    const std::string line = stop.what();
    if (!line.contains(std::strerror(ENOSPC))) throw;
    throw Stop(stop.exit_code, line + ". Set TMPDIR to a directory with more room, or use --from DIRECTORY");
  }
  return read_copy(path_);
}

PrivateCopy::~PrivateCopy() {
  remove_tree(AT_FDCWD, path_.c_str());
  present_copy = nullptr;
}

}  // namespace hayward::tools::recovery
