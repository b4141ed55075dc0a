// The first half of recovery: reads every segment from the first batch to the last. Reports the intact part of the log,
// the first damage, and whether the log reaches the flush mark. Changes nothing on disk.
// Owner: the recovery. Runs on shard 0, at start-up only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/core/types.h"
#include "log/formats/flush_mark.h"
#include "log/io/batch_cursor.h"
#include "log/store/context.h"
#include "log/store/segments.h"
#include "schemas/batch/format.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::log {

// The first damage in the log.
struct ScanFault {
  std::string path;
  std::int64_t position = 0;
  std::string expected;
  std::string found;
  bool segments_follow = false;      // the damaged segment is not the last one
  bool is_unreadable = false;        // the disk cannot read this part of the file
  std::int64_t valid_again_at = -1;  // position of the next valid batch in the same segment; -1: none
  Offset valid_until{0};             // end offset of the last valid batch after the damage, in this or a later segment

  std::string to_text() const {
    return "damaged at byte " + std::to_string(position) + ": expected " + expected + ", found " + found;
  }
};

// The topics that are created in the intact batches after the damage. Offsets tell an operator little about a loss.
class LostTopics {
 public:
  void add(const BatchHeader& header, Bytes batch);
  // Sentences about the topics that were created at or after `from`, and not deleted again.
  std::string to_text(Offset from) const;

 private:
  struct Created {
    std::string name;
    Offset offset;
  };
  std::map<TopicId, Created> topics_;
};

struct Scan {
  std::deque<Segment> segments;        // the intact segments, then the intact part of the damaged one
  std::vector<Offset> later_segments;  // base offsets of the segments after the damaged one
  std::vector<core::EpochStart> epochs;
  std::optional<ScanFault> fault;
  LostTopics lost_topics;
  enum class MarkFit : std::uint8_t { none, fits, beyond_end, contradicted };
  MarkFit mark_fit = MarkFit::none;  // whether the flush mark agrees with the log; beyond_end: the mark is above `end`
  Offset end{0};                     // end of the intact part
  FlushMark last;                    // the last intact batch, in the form of a flush mark
  std::int64_t first_position = 0;   // the first segment begins at this position of its file

  // Returns the end offset of the lost data, which begins at `end`. Returns nullopt if no data is lost: the log is
  // intact, or only its last write is incomplete.
  std::optional<Offset> end_of_lost_data(const std::optional<FlushMark>& mark) const;
};

class SegmentScanner {
 public:
  // The first segment may begin inside the file of an older segment, but not before the given position.
  struct FirstFile {
    Offset base{0};
    std::int64_t position = 0;
  };

  // `bases` must be ascending. `recorded` is the content of leader-epoch-checkpoint.
  SegmentScanner(Context& context, std::vector<Offset> bases, std::optional<FlushMark> mark,
                 std::vector<core::EpochStart> recorded, std::optional<FirstFile> first_file = std::nullopt)
      : context_(context),
        bases_(std::move(bases)),
        mark_(mark),
        recorded_(std::move(recorded)),
        first_file_(first_file) {}

  Task<Result<Scan>> run();

 private:
  Task<Result<void>> scan_segment(std::size_t index);
  // Loads more of the file into the cursor. With --accept-data-loss, a part that stays unreadable counts as damage, not
  // as an error.
  Task<std::int32_t> read_more(const Segment& segment, BatchCursor& cursor, std::size_t needed);
  // Searches for valid batches at or above offset `from`, and skips damaged bytes between them.
  struct ValidBatches {
    std::int64_t exact_at = -1;  // position of the batch that begins exactly at the wanted offset; -1: none
    std::int64_t first_at = -1;  // file position of the first valid batch; -1: none
    Offset end{0};               // end offset of the last valid batch
  };
  Task<Result<ValidBatches>> find_valid_batches(ring::Fd fd, Offset file, std::int64_t position, std::int64_t size,
                                                Offset from);
  // The highest offset at which the batch at this position of this segment file can end.
  Offset highest_end(Offset file, std::int64_t position, const BatchHeader& header) const;
  bool passes_unreadable_page(BatchCursor& cursor, std::int32_t error) const;
  // Extends the lost range to the end of a segment after the damaged one.
  Task<Result<void>> find_end_of_loss(Offset base);
  // Adds a valid batch to the segment. Returns false and sets the fault if the batch does not follow the previous one.
  bool add_batch(Segment& segment, const BatchHeader& header, std::int64_t position);
  void set_fault(const Segment& segment, std::int64_t position, std::string expected, std::string found);
  void compare_with_mark(const BatchHeader& header);
  bool history_contradicts_mark() const;

  Context& context_;
  std::vector<Offset> bases_;
  std::optional<FlushMark> mark_;
  std::vector<core::EpochStart> recorded_;
  std::optional<FirstFile> first_file_;
  Scan scan_;
};

}  // namespace hayward::log
