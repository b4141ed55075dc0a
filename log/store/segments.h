// What the log keeps in memory about its segments on disk: base offset, end, size and sparse index. The last segment is
// the active one.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "log/formats/flush_mark.h"
#include "log/formats/index_format.h"
#include "log/io/batch_check.h"
#include "log/store/context.h"

namespace hayward::log {

// Makes a flush mark for `batch`. `position` is the end of the batch in the segment file.
inline FlushMark mark_of(const BatchHeader& batch, Offset segment_base, std::int64_t position) {
  return {0, end_of(batch), segment_base, position, batch.epoch, batch.crc};
}

struct Segment {
  Offset base{0};
  Offset end{0};                    // the base of the next segment
  std::int64_t size = 0;            // bytes of complete, flushed batches
  std::int64_t first_wall_ms = -1;  // append time of the first batch; -1 if there is none
  FlushMark last;                   // the last batch; empty if there is none
  IndexBuilder index;
  // Set only in the active segment:
  OpenFilePtr file;
  OpenFilePtr index_file;
  OpenFilePtr time_index_file;
  std::size_t index_entries_written = 0;
  std::size_t time_index_entries_written = 0;

  void add(const BatchHeader& batch) {
    index.add(static_cast<std::int32_t>(batch.last_offset().value - base.value), static_cast<std::int32_t>(size),
              static_cast<std::int32_t>(batch.size()), batch.max_timestamp_ms);
    if (first_wall_ms < 0) first_wall_ms = batch.max_timestamp_ms;
    size += static_cast<std::int64_t>(batch.size());
    end = end_of(batch);
    last = mark_of(batch, base, size);
  }
  // Removes every batch after `kept`. The batch `kept` is in this segment or in an earlier one.
  void cut_after(const FlushMark& kept) {
    const bool here = kept.segment_base == base;
    last = here ? kept : FlushMark();
    end = here ? kept.end : base;
    size = last.position;
    if (size == 0) first_wall_ms = -1;
    index.truncate(static_cast<std::int32_t>(size));
  }
  // The file position from which to search for the batch that holds `offset`.
  std::int64_t position_before(Offset offset) const {
    return index.position_before(static_cast<std::int32_t>(offset.value - base.value));
  }
  // Called when the segment is no longer the active one.
  void close_files() {
    file.reset();
    index_file.reset();
    time_index_file.reset();
  }
  std::string file_name(std::string_view suffix = log_suffix) const { return segment_file_name(base, suffix); }
};

class Segments {
 public:
  std::deque<Segment> all;  // never empty after recovery
  Offset log_start{0};      // at or above the base offset of the first segment

  Segment& active() { return all.back(); }
  const Segment& active() const { return all.back(); }
  Offset flushed_end() const { return all.back().end; }
  std::int64_t total_bytes() const {
    std::int64_t sum = 0;
    for (const Segment& segment : all) sum += segment.size;
    return sum;
  }
  // The segment that holds `offset`, or nullptr.
  const Segment* find(Offset offset) const {
    for (auto it = all.rbegin(); it != all.rend(); ++it)
      if (offset >= it->base) return offset < it->end ? &*it : nullptr;
    return nullptr;
  }
};

// Writes the index entries that are not in the files of the active segment yet. It is enough to do this once, when the
// segment is closed, because the running log never reads these files. There is no sync: recovery rebuilds a lost index.
// Returns 0 or -errno.
Task<std::int32_t> write_index_entries(Context& context, Segment& segment);

// Empties the index files of the active segment. The next write_index_entries() writes all entries again.
Task<std::int32_t> reset_index_files(Context& context, Segment& segment);

// Opens the files of a segment that becomes active again. Empties its index files, or creates them if they are missing.
Task<Result<void>> open_segment(Context& context, Segment& segment);

// Creates and opens the files of a new segment that begins at `base`, and syncs the directory.
Task<Result<Segment>> create_segment(Context& context, Offset base);

}  // namespace hayward::log
