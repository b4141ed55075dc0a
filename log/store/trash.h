// Removes files like Kafka does: renames them to NAME.deleted immediately and deletes them later. The next recovery
// deletes renamed files that are left over. While a file system frees a large file, syncs of other files can wait for a
// long time. So the files are deleted one after another, and large ones piece by piece.
// Owner: the log. Runs on shard 0.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "log/store/context.h"

namespace hayward::log {

class Trash {
 public:
  explicit Trash(Context& context) : context_(context) {}

  TaskScope& tasks() { return context_.tasks(); }
  // Renames the files that exist and syncs the directory. After an error, some of the files may already have their new
  // names.
  Task<Result<void>> discard(std::vector<std::string> names);
  // Removes the files of a segment. The log file is renamed first, so that a crash cannot leave a log file without its
  // index files.
  Task<Result<void>> discard_segment(Offset base);
  // Deletes a temporary file whose name is not used again. If that fails, the next recovery deletes it.
  BackgroundTask discard_temporary(std::string path);

 private:
  struct Doomed {
    std::string path;
    bool may_fail = false;
  };
  void enqueue(Doomed file);
  BackgroundTask delete_queued();
  BackgroundTask unlink_later(std::vector<std::string> paths);

  Context& context_;
  std::deque<Doomed> queue_;  // the first file is being deleted
};

}  // namespace hayward::log
