// The batches at the end of the log that may not be committed yet. A follower replays a batch only after its commit. A
// leader replays its batches immediately, and removes their changes from the image if it loses leadership. The log may
// be truncated at the start of any of these batches.
// Owner: the node. Runs on shard 0.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "engine/base/batch.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/runtime/bytes.h"
#include "schemas/runtime/ids.h"

namespace hayward::core::raft {

// Copies a batch that this node has received or loaded.
inline BatchPtr copy_of(const BatchHeader& header, Bytes bytes) {
  auto batch = std::make_shared<EncodedBatch>();
  batch->base = header.base_offset;
  batch->last = header.last_offset();
  batch->epoch = header.epoch;
  batch->append_wall_ms = header.max_timestamp_ms;
  batch->control = header.is_control();
  batch->bytes.assign(bytes.begin(), bytes.end());
  return batch;
}

class UncommittedBatches {
 public:
  void add(BatchPtr batch) { batches_.push_back(std::move(batch)); }
  // The batches in the order of their offsets, without gaps, up to the end of the log.
  const std::deque<BatchPtr>& batches() const { return batches_; }
  bool has_batch_at(Offset offset) const {
    return std::ranges::any_of(batches_, [&](const BatchPtr& batch) { return batch->base == offset; });
  }
  // Removes the batches below `end`, which are committed now.
  void committed(Offset end) {
    while (!batches_.empty() && batches_.front()->last < end) {
      BatchPtr& batch = batches_.front();
      if (!sample_ || sample_->epoch != batch->epoch || batch->bytes.size() <= small_batch_bytes)
        sample_ = std::move(batch);
      batches_.pop_front();
    }
  }
  // One of the last committed batches, if possible a small one (history_guard.h); null if there is none yet.
  const BatchPtr& committed_sample() const { return sample_; }
  // Removes the batches from `end` on: the log was truncated there.
  void truncated(Offset end) {
    while (!batches_.empty() && batches_.back()->base >= end) batches_.pop_back();
  }
  void clear() {
    batches_.clear();
    sample_.reset();
  }

 private:
  static constexpr std::size_t small_batch_bytes = 16384;

  std::deque<BatchPtr> batches_;
  BatchPtr sample_;
};

}  // namespace hayward::core::raft
