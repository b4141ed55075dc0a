// Reads from the running log: recent batches come from memory, older ones from the segment files. If a truncation
// happens during a read, the read starts again. If the requested offset no longer exists, the read fails. A read never
// returns bytes of removed batches.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>

#include "log/store/appender.h"
#include "log/store/batch_cache.h"
#include "log/store/context.h"
#include "log/store/segments.h"
#include "log/store/state_files.h"

namespace hayward::log {

class LogReader {
 public:
  using Done = driver::LogPort::ReadDone;

  LogReader(Context& context, Segments& segments, BatchCache& cache, const StateFiles& state, Appender& appender)
      : context_(context), segments_(segments), cache_(cache), state_(state), appender_(appender) {}

  TaskScope& tasks() { return context_.tasks(); }
  // See LogPort::read. If the batches are in memory, `done` is called before this function returns.
  void read(Offset from, Offset to, std::int32_t max_bytes, Done done);

 private:
  struct FileRange {
    Offset base{0};
    OpenFilePtr file;  // null if the file must be opened first
    std::int64_t position = 0;
    std::int64_t end = 0;
  };

  BackgroundTask read_from_disk(FileRange range, Offset from, Offset to, std::int32_t max_bytes, Done done);
  // `first` has the batches from `from` up to `next`.
  void read_on(driver::LogBytes first, Offset from, Offset next, Offset to, std::int32_t max_bytes, Done done);

  Context& context_;
  Segments& segments_;
  BatchCache& cache_;
  const StateFiles& state_;
  Appender& appender_;
};

}  // namespace hayward::log
