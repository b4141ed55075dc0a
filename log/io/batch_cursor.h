// Reads the batches of a file one by one through the ring and keeps only a part of the file in memory:
//   for (;;) {
//     const BatchCheck check = cursor.peek();
//     if (check.outcome == need_more) { if (error = co_await cursor.fill(check.needed); error < 0) ...; continue; }
//     ... cursor.bytes(check) ... cursor.advance(check.header.size());
//   }
// Owner: the caller, who also owns the file descriptor. Runs on any shard.
#pragma once

#include <algorithm>
#include <cstdint>

#include "log/io/batch_check.h"
#include "log/io/files.h"
#include "log/io/limits.h"

namespace hayward::log {

class BatchCursor {
 public:
  static constexpr std::size_t default_chunk_bytes = LogLimits{}.bytes_per_scan;

  // Reads from `position` up to `end`, and never further, even if the file is longer.
  BatchCursor(ring::Port& port, ring::Fd fd, std::int64_t position, std::int64_t end,
              std::size_t chunk_bytes = default_chunk_bytes)
      : port_(port), fd_(fd), position_(position), end_(end), chunk_bytes_(chunk_bytes) {}

  std::int64_t position() const { return position_; }
  bool at_end() const { return position_ >= end_; }
  // Checks the batch at position(). Must not be called if at_end() is true.
  BatchCheck peek() const { return check_file_batch(window(), static_cast<std::uint64_t>(end_ - position_)); }
  // The bytes of the batch that peek() found valid. They stay valid until the next fill().
  Bytes bytes(const BatchCheck& check) const { return window().first(check.header.size()); }
  // All bytes in memory from position() on.
  Bytes window() const { return Bytes(buffer_).subspan(at_); }
  // Moves forward by `count` bytes.
  void advance(std::size_t count) {
    const std::size_t held = std::min(count, buffer_.size() - at_);
    at_ += held;
    position_ += static_cast<std::int64_t>(count);
    if (held < count) {
      buffer_.clear();
      at_ = 0;
    }
  }

  // From now on, fill() loads only the bytes that were requested. So it can load all batches in front of an unreadable
  // part of the file.
  void read_single_batches() { chunk_bytes_ = 0; }
  // Skips the part of the file that the disk cannot read. From now on, fill() loads large parts again.
  void skip_unreadable_page() {
    constexpr std::int64_t page_bytes = 4096;
    advance(static_cast<std::size_t>(page_bytes - position_ % page_bytes));
    chunk_bytes_ = default_chunk_bytes;
  }
  bool reads_single_batches() const { return chunk_bytes_ == 0; }

  // Loads at least `needed` bytes (or all bytes up to the end) into memory. Returns 0 or -errno; -EIO if the file is
  // shorter than `end`.
  Task<std::int32_t> fill(std::size_t needed);

 private:
  ring::Port& port_;
  ring::Fd fd_;
  std::int64_t position_;  // file position of buffer_[at_]
  std::int64_t end_;
  std::size_t chunk_bytes_;
  Buffer buffer_;
  std::size_t at_ = 0;
};

}  // namespace hayward::log
