// The files of a backup. Batches are synced before the flush mark names them, so after a crash, everything up to the
// mark is intact. What follows the mark can be incomplete or have holes, and is fetched again.
// All functions throw on errors; see stop.h.
#pragma once

#include <optional>
#include <string>

#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

class BackupDirectory {
 public:
  // Takes the lock, and refuses a directory with other files or a damaged backup. Changes nothing.
  // Nobody reads a temporary one after a crash, so it has no flush mark, and its batches are not synced.
  BackupDirectory(fs::path path, bool is_temporary);

  const fs::path& path() const { return path_; }
  const Copy& copy() const { return copy_; }
  // As it was at the start; nullopt for a new backup.
  const std::optional<std::string>& cluster_id() const { return cluster_id_; }
  bool is_prepared() const { return is_prepared_; }

  // Creates the directory, or repairs what a crash has left. The functions below need this first.
  void prepare(const std::string& cluster_id);
  // `batches` are intact and committed, and continue the copy. `last` is the header of the last one.
  void append(Bytes batches, const BatchHeader& last, std::int64_t segment_bytes);
  // Removes what this snapshot, which is in the folder now, makes unnecessary.
  void drop_before(core::SnapshotId id);
  // Replaces the log by the one in the stage; see begin_stage().
  void use_stage();

 private:
  void remove_unfinished_write();
  void write_mark() const;

  fs::path path_;
  std::optional<File> lock_;
  std::optional<std::string> cluster_id_;
  Copy copy_;
  const bool is_temporary_;
  bool is_prepared_ = false;
};

}  // namespace hayward::tools::recovery
