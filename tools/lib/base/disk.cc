// See disk.h.
#include "tools/lib/base/disk.h"

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <cstring>

#include "log/io/files.h"
#include "log/io/names.h"
#include "tools/lib/base/file_bytes.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/other_processes.h"
#include "tools/server/process/read_file.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools::recovery {
namespace {

bool progress_is_hidden = false;

[[noreturn]] void fail_to(const char* action, const fs::path& path) {
  const char* reason = std::strerror(errno);
  throw Stop(exit_failed, "{}: cannot {}: {}", path.string(), action, reason);
}

// A command that was killed may have created this directory without a sync, and then it is still empty. But it can also
// be a mount point, whose parent we cannot open or sync. So an error does not count.
void sync_parent_if_empty(const fs::path& directory) {
  if (std::error_code error; !fs::is_empty(directory, error)) return;
  const int parent = ::open((directory / "..").c_str(), O_RDONLY | O_CLOEXEC);
  if (parent < 0) return;
  ::fsync(parent);
  ::close(parent);
}

[[noreturn]] void refuse_used(const fs::path& directory) {
  refuse("{}: another process uses this directory. Stop it first", directory.string());
}

}  // namespace

File::File(fs::path path, int flags)
    : path_(std::move(path)), fd_(::open(path_.c_str(), flags | O_CLOEXEC, log::private_mode)) {
  if (fd_ < 0) fail_to("open", path_);
}

File::~File() {
  if (fd_ >= 0) ::close(fd_);
}

void File::write(Bytes bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd_, bytes.data(), bytes.size());
    if (written < 0) fail_to("write", path_);
    bytes = bytes.subspan(static_cast<std::size_t>(written));
  }
}

void File::sync() {
  if (::fsync(fd_) != 0) fail_to("sync", path_);
}

// Refuses if another process has the lock. After any other error, it returns false.
bool File::try_lock(short type) {
  struct flock whole{};
  whole.l_type = type;
  whole.l_whence = SEEK_SET;
  if (::fcntl(fd_, F_OFD_SETLK, &whole) == 0) return true;
  if (errno != EAGAIN && errno != EACCES) return false;
  refuse_used(path_.parent_path());
}

void File::lock() {
  if (!try_lock(F_WRLCK)) fail_to("lock", path_);
}

void File::lock_for_reading() {
  if (!try_lock(F_RDLCK) && errno != ENOLCK && errno != EOPNOTSUPP) fail_to("lock", path_);
}

void refuse_other_writer(const fs::path& directory) {
  if (const auto process = find_other_writer(directory))
    refuse("{}: another process uses this directory (pid {}). Stop it first", directory.string(), *process);
}

std::optional<File> lock_if_used(const fs::path& directory) {
  std::optional<File> file;
  if (fs::exists(directory / log::lock_name)) file.emplace(directory / log::lock_name, O_RDWR).lock();
  // The controller of a combined node starts before its broker takes that lock, and stops later.
  if (has_lock_holder(directory / log::own_lock_name)) refuse_used(directory);
  refuse_other_writer(directory);
  return file;
}

void lock_for_writing(const fs::path& directory, std::optional<File>& lock) {
  make_directories(directory);
  if (!lock) lock.emplace(directory / log::lock_name, O_RDWR | O_CREAT | O_EXCL).lock();
}

void sync_path(const fs::path& path) { File(path, O_RDONLY).sync(); }

void make_directories(const fs::path& path) {
  if (fs::exists(path)) return sync_parent_if_empty(path);
  const fs::path parent = fs::absolute(path).parent_path();
  make_directories(parent);
  fs::create_directory(path);
  sync_path(parent);
}

void rename_durably(const fs::path& from, const fs::path& to) {
  fs::rename(from, to);
  sync_path(fs::absolute(to).parent_path());
}

void write_whole(const fs::path& path, Bytes content) {
  const fs::path temporary = path.string() + std::string(log::temporary_suffix);
  File file(temporary, O_WRONLY | O_CREAT | O_TRUNC);
  file.write(content);
  file.sync();
  rename_durably(temporary, path);
}

void copy_bytes(const fs::path& target, const fs::path& source, std::int64_t begin, std::int64_t end) {
  constexpr std::int64_t step_bytes = 1 << 20;
  auto from = FileBytes::open(source);
  File to(target, O_WRONLY | O_CREAT | O_EXCL);
  for (std::int64_t done = begin; done < end;) {
    const Bytes part = from ? from->at(done, static_cast<std::size_t>(std::min(end - done, step_bytes))) : Bytes{};
    if (part.empty()) throw Stop(exit_failed, source.string() + " can no longer be read. Repeat the command");
    to.write(part);
    done += std::ssize(part);
    show_progress("copying the bytes of", source, done, end);
  }
  to.sync();
}

std::optional<std::string> read_whole(const fs::path& path) {
  if (!fs::exists(path)) return std::nullopt;
  auto text = read_file(path);
  if (!text) throw Stop(exit_failed, text.error().line(path));
  return std::move(*text);
}

std::optional<log::MetaProperties> read_meta(const fs::path& directory) {
  const fs::path path = directory / log::meta_properties_name;
  const auto text = read_whole(path);
  if (!text) return std::nullopt;
  const auto meta = log::parse_meta_properties(*text, path);
  if (!meta) refuse("{}", meta.error().to_line());
  return *meta;
}

fs::path begin_stage(const fs::path& directory) {
  fs::remove_all(directory / stage_name);
  fs::path folder = directory / stage_name / log::partition_directory_name;
  make_directories(folder);
  return folder;
}

fs::path place_for_old_log(const fs::path& directory) {
  for (int number = 1;; ++number)
    if (fs::path path = directory / fmt::format("replaced.{}", number); !fs::exists(path)) return path;
}

void finish_stage(const fs::path& directory, std::string_view identity, const fs::path& work) {
  const fs::path stage = work / stage_name, target = directory / log::partition_directory_name;
  sync_path(stage / log::partition_directory_name);
  if (!fs::exists(target)) {
    rename_durably(stage / log::partition_directory_name, target);
    fs::remove(stage);
    return;
  }
  if (const auto text = read_whole(directory / identity)) write_whole(stage / identity, as_bytes(*text));
  // The stage gets its final name first. The old log must never be in a folder that begin_stage() removes.
  const fs::path kept = place_for_old_log(work), source = kept / log::partition_directory_name;
  rename_durably(stage, kept);
  if (::renameat2(AT_FDCWD, source.c_str(), AT_FDCWD, target.c_str(), RENAME_EXCHANGE) != 0) {
    const int error = errno;
    rename_durably(kept, stage);  // otherwise each attempt would leave a copy behind
    errno = error;
    fail_to("exchange this folder with the new one (move it elsewhere, and repeat the command)", target);
  }
  sync_path(kept);
  sync_path(directory);
}

void hide_progress() { progress_is_hidden = true; }

void show_progress(std::string_view verb, const fs::path& path, std::int64_t done, std::int64_t total) {
  const auto now = std::chrono::steady_clock::now();
  static auto last = now;
  if (progress_is_hidden || now - last < std::chrono::seconds(2)) return;
  last = now;
  std::fputs(terminal::format("{} {}: {} of {}\n", verb, path.string(), done, total).c_str(), stderr);
}

}  // namespace hayward::tools::recovery
