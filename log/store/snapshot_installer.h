// Installs a snapshot that the leader sends in parts. The parts are written to a temporary file. When the snapshot is
// complete and synced, it replaces the log (see Appender::replace_by_snapshot).
// Owner: the log. Runs on shard 0.
#pragma once

#include <string>

#include "engine/core/storage_effects.h"
#include "log/store/appender.h"
#include "log/store/context.h"
#include "log/store/snapshots.h"

namespace hayward::log {

class SnapshotInstaller {
 public:
  SnapshotInstaller(Context& context, Appender& appender, Snapshots& snapshots)
      : context_(context), appender_(appender), snapshots_(snapshots) {}

  TaskScope& tasks() { return context_.tasks(); }
  // Writes one part, then calls events.snapshot_part_written. The next part may follow only after this call. Nothing
  // may be appended to the log before the last part is written.
  void write(core::WriteSnapshotPart&& part);

 private:
  BackgroundTask write_part(core::WriteSnapshotPart part);
  Task<bool> write_bytes(const core::WriteSnapshotPart& part, const std::string& path);

  Context& context_;
  Appender& appender_;
  Snapshots& snapshots_;
  std::string last_path_;  // the temporary file of the newest download
};

}  // namespace hayward::log
