// Writes the segment files of the log. Three kinds of operations wait in one queue: appends, truncations, and the
// replacement of the whole log by a snapshot of the leader. They run one at a time, in the order of the calls. So no
// operation uses a file or an index that another operation has closed or truncated.
//
// Appends use group commit: the batches that arrive during a write are written together by the next durable write, with
// one sync. No timer delays a write to collect more batches. After the first failed write or sync, the log is never
// written again.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <variant>
#include <vector>

#include "engine/base/batch.h"
#include "log/store/batch_cache.h"
#include "log/store/context.h"
#include "log/store/flush_mark_writer.h"
#include "log/store/segments.h"
#include "log/store/set_aside.h"
#include "log/store/state_files.h"
#include "log/store/trash.h"

namespace hayward::log {

class Appender {
 public:
  Appender(Context& context, Segments& segments, BatchCache& cache, FlushMarkWriter& mark_writer, StateFiles& state,
           Trash& trash)
      : context_(context),
        segments_(segments),
        cache_(cache),
        mark_writer_(mark_writer),
        state_(state),
        trash_(trash),
        end_(segments.flushed_end()) {}

  TaskScope& tasks() { return context_.tasks(); }
  void append(BatchPtr batch);
  void truncate(Offset end);
  // Installs the snapshot file `part_path`, which must be complete and synced. Afterwards the log begins and ends at
  // the snapshot's end offset. The old log cannot be read from this call on. Returns false if the log is closing or has
  // failed.
  Task<bool> replace_by_snapshot(core::SnapshotId id, std::string part_path);
  // Finishes all queued work and closes the files of the active segment. No other call may follow.
  Task<bool> close();

  Offset end() const { return end_; }
  // The end of the flushed batches that will stay in the log. Above this offset, the segment files may still hold
  // batches that a queued truncation will remove. These batches must not be read, and must not count as flushed.
  Offset flushed_end_after_truncations() const;
  // The generation increases when some bytes in the segment files no longer belong to the log. A reader that started at
  // a lower generation must start again.
  std::uint64_t generation() const { return generation_; }

 private:
  struct Truncation {
    Offset end;
  };
  struct Replacement {
    core::SnapshotId id;
    std::string part_path;
  };
  using Item = std::variant<BatchPtr, Truncation, Replacement>;

  // Removes all batches at or after offset `end`, both in memory and in the queue.
  void drop_from_memory(Offset end);
  void start_writing();
  BackgroundTask run();
  bool must_roll(const EncodedBatch& next, std::int64_t size_before) const;
  Task<bool> roll();
  Task<bool> write_group();
  void on_written(const std::vector<BatchPtr>& group);
  Task<bool> truncate_to(Offset end);
  // Finds the last batch that remains after a truncation to `end`. The result is empty if no batch remains.
  Task<Result<FlushMark>> last_batch_below(Offset end);
  Task<bool> install_snapshot(Replacement order);
  Task<bool> discard_last_segment(SetAside& aside);
  Task<bool> discard_segment(SetAside& aside, Offset base);
  // Returns false if `result` is an error. The log has then failed and is never written again.
  bool check(std::int32_t result, const std::string& path, const std::string& what);
  template <class T>
  bool check(const Result<T>& result) {
    if (!result) context_.fail(result.error());
    return result.has_value();
  }

  Context& context_;
  Segments& segments_;
  BatchCache& cache_;
  FlushMarkWriter& mark_writer_;
  StateFiles& state_;
  Trash& trash_;
  std::deque<Item> queue_;
  Offset end_;  // the offset of the next batch
  std::uint64_t generation_ = 0;
  Gate idle_;  // shut while the queue is being processed
};

}  // namespace hayward::log
