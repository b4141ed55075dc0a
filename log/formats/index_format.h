// The index files of a segment and its empty producer snapshot. .index maps offsets to file positions, .timeindex maps
// timestamps to offsets, and .snapshot holds no producers, because the metadata log has none. The log itself is the
// source of truth: like Java, Hayward rebuilds an index that does not match its segment.
// Owner: the log. Runs on any shard.
#pragma once

#include <cstdint>
#include <vector>

#include "schemas/runtime/bytes.h"

namespace hayward::log {

// Two batches that have an index entry begin at least this number of bytes apart. Same value as Kafka's
// index.interval.bytes.
inline constexpr std::int64_t index_interval_bytes = 4096;
inline constexpr std::size_t index_entry_bytes = 8;
inline constexpr std::size_t time_index_entry_bytes = 12;

// An entry of .index: `relative` is the last offset of the batch at file position `position`, minus the base offset of
// the segment.
struct IndexEntry {
  std::int32_t relative = 0;
  std::int32_t position = 0;
  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};

// An entry of .timeindex: the largest timestamp so far, and the last offset of the batch with this timestamp.
struct TimeIndexEntry {
  std::int64_t timestamp_ms = -1;
  std::int32_t relative = 0;
  friend bool operator==(const TimeIndexEntry&, const TimeIndexEntry&) = default;
};

// Builds both indexes while batches are appended or scanned. Like Kafka, it adds an entry for a batch that begins
// more than index_interval_bytes after the batch of the last entry.
class IndexBuilder {
 public:
  // `last_relative` is the last offset of the batch minus the base offset of the segment.
  void add(std::int32_t last_relative, std::int32_t position, std::int32_t size, std::int64_t max_timestamp_ms);
  // Adds the final entry of .timeindex. Java writes this entry when it closes or recovers a segment.
  void finish();

  const std::vector<IndexEntry>& index() const { return index_; }
  const std::vector<TimeIndexEntry>& time_index() const { return time_index_; }
  // The file position from which to search for the batch that holds `relative`.
  std::int32_t position_before(std::int32_t relative) const;
  // Removes the entries for batches at or after the file position `position`, where the next batch will be added.
  void truncate(std::int32_t position);

 private:
  void add_time_entry();

  std::vector<IndexEntry> index_;
  std::vector<TimeIndexEntry> time_index_;
  TimeIndexEntry largest_;
  std::int64_t bytes_since_entry_ = 0;
};

Buffer encode_index(const std::vector<IndexEntry>& entries, std::size_t from = 0);
Buffer encode_time_index(const std::vector<TimeIndexEntry>& entries, std::size_t from = 0);
// Decodes whole entries and ignores trailing bytes.
std::vector<IndexEntry> decode_index(Bytes bytes);
std::vector<TimeIndexEntry> decode_time_index(Bytes bytes);

// The 10 bytes of a producer snapshot without producers.
Bytes empty_producer_snapshot();

}  // namespace hayward::log
