// Durable changes of files, with blocking calls. All functions throw on errors; see stop.h.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "log/formats/meta_properties.h"
#include "schemas/runtime/bytes.h"

namespace hayward::tools::recovery {

namespace fs = std::filesystem;

class File {
 public:
  // `flags` are those of open().
  File(fs::path path, int flags);
  File(File&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
  File& operator=(File&&) = delete;
  ~File();
  void write(Bytes bytes);
  void sync();
  // Takes the lock that controllers and brokers hold while they run.
  void lock();
  // Conflicts with that lock, but needs no right to write. Does nothing on a file system without locks.
  void lock_for_reading();

 private:
  bool try_lock(short type);

  fs::path path_;
  int fd_;
};

// Refuses if another process has the metadata log of this directory open for writing.
void refuse_other_writer(const fs::path& directory);
// Locks a log directory if it has a lock file. Creates nothing.
std::optional<File> lock_if_used(const fs::path& directory);
// Creates the directory, and locks it unless `lock`, the earlier result of lock_if_used(), has done so. If the lock
// file has appeared since, another process has used the directory after the caller's checks, so this fails.
void lock_for_writing(const fs::path& directory, std::optional<File>& lock);
void sync_path(const fs::path& path);
void make_directories(const fs::path& path);
void rename_durably(const fs::path& from, const fs::path& to);
// After a crash, the file has its old or its new content.
void write_whole(const fs::path& path, Bytes content);
// Writes the bytes from `begin` to `end` of `source` into a new file.
void copy_bytes(const fs::path& target, const fs::path& source, std::int64_t begin, std::int64_t end);
// Both return nullopt only if the file does not exist.
std::optional<std::string> read_whole(const fs::path& path);
std::optional<log::MetaProperties> read_meta(const fs::path& directory);

// A new log is built in this folder of a log directory, and then takes the place of the old one in a single step. So
// there is no moment at which a voter could start with an empty log or with half a log.
inline constexpr const char* stage_name = "unfinished-log";
// Returns the empty partition folder of the stage.
fs::path begin_stage(const fs::path& directory);
// Where finish_stage() will keep the old log.
fs::path place_for_old_log(const fs::path& directory);
// `identity` names the file with the cluster id. It is copied beside the old log. `work` is the directory that
// begin_stage() got.
void finish_stage(const fs::path& directory, std::string_view identity, const fs::path& work);

// Prints a line on standard error, at most every two seconds.
void show_progress(std::string_view verb, const fs::path& path, std::int64_t done, std::int64_t total);
// From now on, show_progress() prints nothing.
void hide_progress();

}  // namespace hayward::tools::recovery
