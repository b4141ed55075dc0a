// A node cannot know that the records which it removes are worthless. A leader that asks for a truncation may have lost
// its disk, and what looks like an incomplete write may be damage. So only retention erases records. Everything else
// that leaves the log stays in the same folder under another name (log/formats/aside_name.h), and is durable there
// before the log changes (invariant S9). A whole file is renamed, and the end of a segment is copied.
//
// One object stands for one cut: a truncation, a replacement by a snapshot, or the repairs of one start. When the files
// reach their limit, those of the oldest cuts are deleted. aside_expiry.h adds a limit of the age. An operator can
// delete such files at any time.
// Runs on shard 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "log/formats/aside_name.h"
#include "log/store/context.h"

namespace hayward::log {

class Trash;

class SetAside {
 public:
  // A running log passes its `trash`, so that appends do not wait for the deletion of a large file.
  explicit SetAside(Context& context, Trash* trash = nullptr) : context_(context), trash_(trash) {}

  // Renames a file. If it is empty or too large for the limit, it stays for the caller to remove.
  Task<Result<void>> move_file(std::string name);
  // Moves the snapshot that belongs to a log which is replaced by the snapshot `successor`.
  Task<Result<void>> move_snapshot_before(core::SnapshotId successor);
  // `fail` first deletes earlier cuts to get space. `go_on` is for bytes that are worth less than those.
  enum class OnFullDisk : std::uint8_t { fail, go_on };
  // Copies the segment `name` from `position` on. The first record there has the offset `first`.
  Task<Result<void>> copy_end(std::string name, std::int64_t position, Offset first, OnFullDisk on_full_disk);
  // Deletes the oldest files until the limits hold. Damaged snapshots go first, because the log has their content.
  Task<Result<void>> apply_limits();
  // A line for the operator; nullopt if nothing has happened.
  std::optional<std::string> report() const;

 private:
  // Returns false, and deletes nothing, if the new files would not fit even without the earlier cuts.
  Task<Result<bool>> make_room(std::size_t files, std::int64_t bytes);
  Task<Result<void>> evict(std::string path);
  // Deletes one file of an earlier cut at once. Returns false if there is none.
  Task<Result<bool>> free_disk_space();
  std::string free_path(const std::string& original);
  Task<Result<void>> keep(std::string from, std::string to, std::int64_t bytes);

  Context& context_;
  Trash* trash_;
  std::int64_t first_cut_ = 0;  // files with lower numbers belong to earlier cuts
  std::int64_t cut_ = 0;        // 0 until the folder was listed
  std::size_t kept_files_ = 0;
  std::int64_t kept_bytes_ = 0;
  std::int64_t deleted_bytes_ = 0;  // of earlier cuts
  std::int64_t refused_bytes_ = 0;  // of this cut
  std::int64_t freed_bytes_ = 0;    // of earlier cuts, for a full disk
  bool disk_was_full_ = false;
  std::string last_path_;
};

}  // namespace hayward::log
