// Reads and checks log directories, metadata partitions and single files, written by Java or by Hayward. Passes
// everything it finds to a printer. Opens files only for reading and never takes a lock, so it can run while a
// controller uses the directory.
// Owner: tools/commands/inspect. Runs on the main thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/commands/inspect/report.h"
#include "tools/commands/inspect/selection.h"
#include "tools/commands/inspect/small_files.h"
#include "tools/commands/inspect/walk.h"

namespace hayward::tools {

class Inspector {
 public:
  // The records of a single file are always shown; those of a directory only if `records` is true.
  Inspector(Printer& printer, Selection selection, bool records)
      : printer_(printer), selection_(std::move(selection)), records_(records) {}

  // Inspects a log directory (with meta.properties), a backup, a metadata partition (__cluster_metadata-0), or one
  // file. Returns an error if `path` is none of them.
  std::expected<void, std::string> inspect(const std::string& path);

 private:
  struct Partition;

  std::expected<void, std::string> directory(const std::string& path);
  std::expected<void, std::string> file(const std::string& path);
  void backup(const std::string& path);
  void log_directory(const std::string& path);
  void partition(const std::string& path, bool live);
  void named_files(Partition& partition);
  void segments(Partition& partition);
  void segment(Partition& partition, Offset base);
  void check_epochs(const Partition& partition);
  void check_flush_mark(const Partition& partition);
  void other_files(const Partition& partition);
  void summary(const Partition& partition);
  Walked segment_file(const std::string& path, std::optional<Offset> base, LogPosition& log, bool show, bool live,
                      const Walk::Visit& visit);
  void checkpoint_file(const std::string& path, bool show, bool live);

  Printer& printer_;
  const Selection selection_;
  const bool records_;
};

}  // namespace hayward::tools
