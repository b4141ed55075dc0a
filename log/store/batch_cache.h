// Keeps the newest batches in memory: all batches that are not flushed yet, and the newest flushed batches up to a size
// limit. Replicas that keep up with the log read from here.
// Owner: the log. Runs on shard 0.
#pragma once

#include <cstddef>
#include <deque>

#include "engine/base/batch_window.h"

namespace hayward::log {

class BatchCache {
 public:
  // If all batches together are larger than `limit_bytes`, the oldest flushed batches are removed. Unflushed batches
  // always stay.
  explicit BatchCache(std::size_t limit_bytes) : limit_bytes_(limit_bytes) {}

  // Adds a batch, which must begin directly after the previous batch.
  void append(BatchPtr batch);
  // Call this when the batch is on disk: it may then be removed from memory. Has no effect if the batch was truncated
  // in the meantime, because another batch with the same offsets may still wait for its own flush.
  void flushed(const BatchPtr& batch);
  // Removes the batches from `end` on.
  void truncate(Offset end);

  bool holds(Offset offset) const { return window_.holds(offset); }
  // Returns whole batches, beginning with the one that holds `from`. All their offsets are below `to`. Together they
  // have at most `max_bytes`, but the first batch is returned even if it is larger. Requires holds(from).
  SharedBytes read(Offset from, Offset to, std::size_t max_bytes) const { return window_.read(from, to, max_bytes); }

 private:
  void evict();

  std::size_t limit_bytes_;
  BatchWindow window_;
  std::deque<BatchPtr> unflushed_;  // the last batches of the window
};

}  // namespace hayward::log
