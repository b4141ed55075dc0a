// Keeps the segments that retention removes, and a few of the snapshots, so that `hayward history` has the last days.
//
// Kafka's limit of 100 MiB counts the snapshots and the open segment, so in a large or busy cluster each snapshot ends
// the log before it. A longer log would slow each start, and a replica that is far behind would replay it instead of
// fetching a snapshot. So the files leave the log as always, and only get another name (log/formats/history_file.h).
//
// No record of the log depends on the history store. A start does not read it, its errors never stop the log, and an
// operator can delete its files at any time.
// Runs on shard 0.
#pragma once

#include <string>
#include <vector>

#include "log/formats/history_file.h"
#include "log/store/context.h"
#include "log/store/segments.h"
#include "log/store/trash.h"

namespace hayward::log {

class HistoryStore {
 public:
  HistoryStore(Context& context, const Segments& segments, Trash& trash)
      : context_(context), segments_(segments), trash_(trash) {}

  TaskScope& tasks() { return context_.tasks(); }
  // Call this once, when the log starts.
  void adopt_files(const std::vector<std::string>& files_in_folder);
  // Renames a file that leaves the log, if the history needs it. The caller removes what remains, and syncs the folder.
  Task<bool> offer(HistoryFile file);
  // Deletes what is too old, too large or useless. `next` is the oldest snapshot that the log itself has.
  Task<bool> apply_limits(HistoryFile next);
  // See LogPort::read_history(). `snapshots` are those of the log.
  void read(std::vector<HistoryFile> snapshots, const std::string& name, std::int64_t position, std::int32_t length,
            driver::LogPort::ReadDone done);

 private:
  std::int64_t bytes_after(Offset offset) const;
  std::int64_t most_bytes() const;
  Offset first_offset() const { return start_of_history(files_, segments_.all.front().base); }
  bool needs_snapshot(const HistoryFile& snapshot) const;
  std::size_t surplus_files(const HistoryFile& next) const;
  Task<bool> forget_missing_files();
  BackgroundTask read_piece(std::string path, std::int64_t position, std::size_t length,
                            driver::LogPort::ReadDone done);

  Context& context_;
  const Segments& segments_;
  Trash& trash_;
  std::vector<HistoryFile> files_;  // see sort_history()
};

}  // namespace hayward::log
