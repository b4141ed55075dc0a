// Writes the flush mark (flush_mark.h) after each flush. The log does not wait for this write, and syncs it later.
// Owner: the log. Runs on shard 0.
#pragma once

#include "log/formats/flush_mark.h"
#include "log/store/context.h"

namespace hayward::log {

class FlushMarkWriter {
 public:
  // `mark` is the current content of the file.
  FlushMarkWriter(Context& context, OpenFilePtr file, FlushMark mark)
      : context_(context), file_(std::move(file)), mark_(mark) {}

  TaskScope& tasks() { return context_.tasks(); }

  // Call this when everything up to `mark` has been flushed. The caller does not need to set mark.sequence.
  void flushed(FlushMark mark);
  // Sets the mark to a lower or higher value and syncs it before the coroutine ends. Needed before a truncation.
  // Returns false if the log has failed.
  Task<bool> set_durably(FlushMark mark);
  // Writes and syncs the newest mark and closes the file. No flush may follow.
  Task<bool> close();

 private:
  BackgroundTask write_marks();
  BackgroundTask sync_later();
  Task<bool> sync();
  Task<bool> write(FlushMark mark, bool durable);

  Context& context_;
  OpenFilePtr file_;
  FlushMark mark_;         // the newest mark
  bool dirty_ = false;     // mark_ is newer than the last write to the file
  bool unsynced_ = false;  // the file was written after its last sync began
  Gate idle_;              // shut while write_marks() runs
  Gate synced_;            // shut while sync_later() runs
};

}  // namespace hayward::log
