// See dry_run_port.h.
#include "tools/commands/check/dry_run_port.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>

#include "schemas/runtime/assert.h"

namespace hayward::tools::check {
namespace {

std::string folder_of(const std::string& path) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent.string();
}

// Returns 0 or -errno.
int may_access(const std::string& path, int mode) { return ::access(path.c_str(), mode) == 0 ? 0 : -errno; }

// All fields are 0 if they cannot be read.
struct statx status_of(const std::string& path, int flags) {
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), flags, STATX_BASIC_STATS, &status) != 0) return {};
  return status;
}

}  // namespace

DryRunPort::DryRunPort(const std::string& directory) : SystemPort(0) {
  struct statvfs volume{};
  if (::statvfs(directory.c_str(), &volume) != 0 || volume.f_blocks == 0 || volume.f_frsize == 0) return;
  block_bytes_ = static_cast<std::int64_t>(volume.f_frsize);
  const std::uint64_t blocks = ::geteuid() == 0 ? volume.f_bfree : volume.f_bavail;
  free_bytes_ = static_cast<std::int64_t>(std::min<std::uint64_t>(blocks, free_bytes_ / block_bytes_)) * block_bytes_;
  if (volume.f_files > 0)
    free_inodes_ = static_cast<std::int64_t>(std::min<std::uint64_t>(volume.f_favail, free_inodes_));
}

DryRunPort::~DryRunPort() {
  for (const auto& [fd, handle] : handles_)
    if (handle.source_fd >= 0) ::close(handle.source_fd);
}

void DryRunPort::only_files() { HAYWARD_ASSERT(false, "the recovery of the log uses no sockets and no timers"); }

void DryRunPort::complete(Operation& operation, int result) {
  operation.in_flight = true;
  completed_.emplace_back(&operation, result);
}

unsigned DryRunPort::run_once(bool wait) {
  HAYWARD_ASSERT(!wait || !completed_.empty(), "every operation completes at once, so nothing can be awaited");
  const auto due = std::exchange(completed_, {});
  for (const auto& [operation, result] : due) {
    operation->in_flight = false;
    operation->handler(*operation, {.result = result});
  }
  return static_cast<unsigned>(due.size());
}

// --- names

int DryRunPort::find(const std::string& path, FilePtr& file, bool follow_link) const {
  if (const auto at = changed_.find(path); at != changed_.end()) {
    file = at->second;
    return file ? 0 : -ENOENT;
  }
  struct stat status{};
  if (::fstatat(AT_FDCWD, path.c_str(), &status, follow_link ? 0 : AT_SYMLINK_NOFOLLOW) != 0) return -errno;
  file = std::make_shared<File>(File{.source = path,
                                     .is_directory = S_ISDIR(status.st_mode),
                                     .kept = status.st_size,
                                     .size = status.st_size,
                                     .allocated = status.st_blocks * S_BLKSIZE});
  return 0;
}

int DryRunPort::may_change_names_beside(const std::string& path) const {
  FilePtr folder;
  if (const int error = find(folder_of(path), folder)) return error;
  if (!folder->is_directory) return -ENOTDIR;
  return folder->source.empty() ? 0 : may_access(folder->source, W_OK | X_OK);
}

int DryRunPort::may_remove(const std::string& path) const {
  if (const int error = may_change_names_beside(path)) return error;
  FilePtr file;
  if (const int error = find(path, file, false)) return error;
  if (file->source.empty()) return 0;
  const struct statx own = status_of(file->source, AT_SYMLINK_NOFOLLOW);
  const struct statx folder = status_of(folder_of(path), 0);
  const uid_t user = ::geteuid();
  if ((folder.stx_mode & S_ISVTX) != 0 && user != 0 && user != own.stx_uid && user != folder.stx_uid) return -EPERM;
  if (((own.stx_attributes | folder.stx_attributes) & (STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND)) != 0) return -EPERM;
  return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ? -EBUSY : 0;
}

int DryRunPort::create(const std::string& path, bool is_directory) {
  // If a dangling link has this name, the file is created where the link points.
  std::error_code no_link;
  const std::filesystem::path target = changed_.contains(path) ? "" : std::filesystem::read_symlink(path, no_link);
  if (const int error = may_change_names_beside(target.empty() ? path : (folder_of(path) / target).string()))
    return error;
  if (free_inodes_ == 0) return -ENOSPC;
  --free_inodes_;
  changed_[path] = std::make_shared<File>(File{.is_directory = is_directory});
  return 0;
}

void DryRunPort::make_directory(Operation& operation, const char* path, unsigned /*mode*/) {
  FilePtr file;
  const int found = find(path, file, false);
  if (found == -ENOENT) complete(operation, create(path, true));
  else complete(operation, found == 0 ? -EEXIST : found);
}

int DryRunPort::unlink_now(const std::string& path) {
  FilePtr file;
  if (const int error = find(path, file, false)) return error;
  if (const int error = may_remove(path)) return error;
  if (file->is_directory) return -EISDIR;
  free_bytes_ += file->allocated;
  ++free_inodes_;
  changed_[path] = nullptr;
  return 0;
}

void DryRunPort::unlink(Operation& operation, const char* path) { complete(operation, unlink_now(path)); }

int DryRunPort::rename_now(const std::string& from, const std::string& to) {
  FilePtr file;
  if (const int error = may_remove(from)) return error;
  if (const int error = find(from, file, false)) return error;
  if (const int error = unlink_now(to); error != 0 && error != -ENOENT) return error;
  changed_[to] = std::move(file);
  changed_[from] = nullptr;
  return 0;
}

void DryRunPort::rename(Operation& operation, const char* from, const char* to) {
  complete(operation, rename_now(from, to));
}

std::vector<std::string> DryRunPort::list_directory(const char* path, int& error) {
  FilePtr folder;
  error = find(path, folder);
  if (error != 0) return {};
  const auto real = folder->source.empty() ? std::vector<std::string>() : SystemPort::list_directory(path, error);
  std::set<std::string> names(real.begin(), real.end());
  for (const auto& [changed, file] : changed_) {
    if (folder_of(changed) != path) continue;
    const std::string name = std::filesystem::path(changed).filename();
    if (file) names.insert(name);
    else names.erase(name);
  }
  return {names.begin(), names.end()};
}

std::int64_t DryRunPort::file_size(const char* path) {
  FilePtr file;
  const int error = find(path, file);
  return error != 0 ? error : file->size;
}

// --- content

int DryRunPort::open_now(const std::string& path, int flags) {
  Handle handle;
  if ((flags & O_EXCL) != 0 && find(path, handle.file, false) == 0) return -EEXIST;
  int error = find(path, handle.file);
  if (error == -ENOENT && (flags & O_CREAT) != 0) {
    error = create(path, false);
    if (error == 0) handle.file = changed_.at(path);
  }
  if (error != 0) return error;
  File& file = *handle.file;
  const bool writes = (flags & O_ACCMODE) != O_RDONLY;
  if ((flags & O_DIRECTORY) != 0 && !file.is_directory) return -ENOTDIR;
  if (writes && file.is_directory) return -EISDIR;
  if (writes && !file.source.empty()) {
    if (const int denied = may_access(file.source, W_OK)) return denied;
    if ((status_of(file.source, 0).stx_attributes & STATX_ATTR_APPEND) != 0) return -EPERM;
  }
  if ((flags & O_ACCMODE) != O_WRONLY && !file.source.empty()) {
    handle.source_fd = ::open(file.source.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (handle.source_fd < 0) return -errno;
  }
  if (writes) changed_[path] = handle.file;
  if ((flags & O_TRUNC) != 0) shorten(file, 0);
  handles_[next_fd_] = std::move(handle);
  return next_fd_++;
}

void DryRunPort::open(Operation& operation, const char* path, int flags, unsigned /*mode*/) {
  complete(operation, open_now(path, flags));
}

void DryRunPort::close(Operation& operation, Fd fd) {
  if (const int source_fd = handles_.at(fd).source_fd; source_fd >= 0) ::close(source_fd);
  handles_.erase(fd);
  complete(operation, 0);
}

void DryRunPort::read(Operation& operation, Fd fd, MutableBytes into, std::uint64_t offset) {
  const auto& [file, source_fd] = handles_.at(fd);
  if (file->is_directory) return complete(operation, -EISDIR);
  const auto from = static_cast<std::int64_t>(offset);
  std::int64_t count = std::clamp<std::int64_t>(file->size - from, 0, std::ssize(into));
  // A read may be short. This one ends where the real bytes end.
  if (from < file->kept) count = ::pread(source_fd, into.data(), std::min(count, file->kept - from), from);
  else std::fill_n(into.begin(), count, std::byte{0});
  if (count < 0) return complete(operation, -errno);
  for (const auto& [at, bytes] : file->writes) {
    const std::int64_t first = std::max(from, at);
    const std::int64_t end = std::min(from + count, at + std::ssize(bytes));
    if (first < end) std::copy_n(bytes.begin() + (first - at), end - first, into.begin() + (first - from));
  }
  complete(operation, static_cast<int>(count));
}

void DryRunPort::write(Operation& operation, Fd fd, std::span<const iovec> parts, std::uint64_t offset,
                       bool /*durable*/) {
  File& file = *handles_.at(fd).file;
  Buffer bytes;
  for (const iovec& part : parts) {
    const auto* const first = static_cast<const std::byte*>(part.iov_base);
    bytes.insert(bytes.end(), first, first + part.iov_len);
  }
  const auto count = static_cast<int>(bytes.size());
  const std::int64_t size = std::max(file.size, static_cast<std::int64_t>(offset) + count);
  const auto blocks = [this](std::int64_t length) { return (length + block_bytes_ - 1) / block_bytes_; };
  const std::int64_t growth = (blocks(size) - blocks(file.size)) * block_bytes_;
  if (growth > free_bytes_) return complete(operation, -ENOSPC);
  free_bytes_ -= growth;
  file.allocated += growth;
  file.size = size;
  file.writes.emplace_back(offset, std::move(bytes));
  complete(operation, count);
}

void DryRunPort::shorten(File& file, std::int64_t size) {
  const std::int64_t freed = std::max<std::int64_t>(file.allocated - size, 0) / block_bytes_ * block_bytes_;
  free_bytes_ += freed;
  file.allocated -= freed;
  file.size = size;
  file.kept = std::min(file.kept, size);
  for (auto& [at, bytes] : file.writes) bytes.resize(std::clamp<std::int64_t>(size - at, 0, std::ssize(bytes)));
}

void DryRunPort::truncate(Operation& operation, Fd fd, std::uint64_t length) {
  shorten(*handles_.at(fd).file, static_cast<std::int64_t>(length));
  complete(operation, 0);
}

}  // namespace hayward::tools::check
