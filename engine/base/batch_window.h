// The newest batches of the log, kept so that a response can be made of a few pieces of shared memory.
//
// A log may consist of thousands of batches with one small record each, and thousands of brokers may read all of them.
// If a response listed its batches one by one, these lists would take more time and memory than the records. So a small
// batch is copied once, into a block, directly behind its predecessor. A large batch is shared as it is. Bytes never
// change or move once they are in the window, so other threads may send them while the window goes on.
// Owner: the log's cache, and each shard that answers fetches. Runs on any shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "engine/base/batch.h"

namespace hayward {

// Bytes in several places. `owner` keeps the memory alive.
struct SharedBytes {
  std::vector<Bytes> parts;
  std::shared_ptr<const void> owner;

  std::size_t size() const;
};

class BatchWindow {
 public:
  static constexpr std::size_t max_copied_batch_bytes = 16 << 10;
  static constexpr std::size_t block_bytes = 128 << 10;

  // The batch must begin directly after the previous one, if there is one.
  void append(const BatchPtr& batch);
  void drop_first();
  // Removes the batches from `end` on.
  void truncate(Offset end);
  void clear() { *this = {}; }

  bool empty() const { return batches_.empty(); }
  std::size_t count() const { return batches_.size(); }
  std::size_t bytes() const { return end_position() - position_; }
  // The offset at which the batch with this index begins. With the index count(), it is the end of the last batch.
  Offset base_of(std::size_t index) const { return index == 0 ? base_ : batches_[index - 1].end; }
  bool holds(Offset offset) const { return offset >= base_ && offset < base_of(count()); }

  // Returns whole batches, beginning with the one that holds `from`. All their offsets are below `to`. Together they
  // have at most `max_bytes`, but the first batch is returned even if it is larger. `from` must not be below the
  // window.
  SharedBytes read(Offset from, Offset to, std::size_t max_bytes) const;

 private:
  // A position counts the bytes of all batches that were appended before.
  struct BatchEnd {
    Offset end;
    std::size_t position = 0;
  };
  // Consecutive batches that are also neighbours in memory.
  struct Run {
    std::size_t position = 0;
    Bytes bytes;
    std::shared_ptr<const void> owner;

    std::size_t end_position() const { return position + bytes.size(); }
  };

  std::size_t end_position() const { return batches_.empty() ? position_ : batches_.back().position; }
  void copy_to_block(Bytes batch);
  SharedBytes between(std::size_t begin, std::size_t end) const;

  Offset base_{0};            // of the first batch
  std::size_t position_ = 0;  // of the first batch
  std::deque<BatchEnd> batches_;
  std::deque<Run> runs_;  // without gaps; the first one may begin before position_
  std::shared_ptr<std::byte[]> block_;
  MutableBytes room_;  // the unused end of block_
};

}  // namespace hayward
