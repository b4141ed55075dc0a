#include "log/store/batch_cache.h"

#include <algorithm>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::log {

void BatchCache::append(BatchPtr batch) {
  HAYWARD_ASSERT(batches_.empty() || batch->base.value == batches_.back()->last.value + 1,
                 "a batch must begin directly after the previous one");
  bytes_ += batch->bytes.size();
  batches_.push_back(std::move(batch));
  evict();
}

void BatchCache::flushed(const BatchPtr& batch) {
  // Batches are flushed in the order in which they were appended. So if `batch` is not the first unflushed batch, it
  // has been truncated.
  if (flushed_count_ == batches_.size() || batches_[flushed_count_] != batch) return;
  ++flushed_count_;
  evict();
}

void BatchCache::evict() {
  while (bytes_ > limit_bytes_ && flushed_count_ > 0) {
    bytes_ -= batches_.front()->bytes.size();
    batches_.pop_front();
    --flushed_count_;
  }
}

void BatchCache::truncate(Offset end) {
  while (!batches_.empty() && batches_.back()->last >= end) {
    bytes_ -= batches_.back()->bytes.size();
    batches_.pop_back();
  }
  flushed_count_ = std::min(flushed_count_, batches_.size());
}

std::vector<BatchPtr> BatchCache::read(Offset from, Offset to, std::size_t max_bytes) const {
  std::vector<BatchPtr> batches;
  std::size_t bytes = 0;
  auto at = std::partition_point(batches_.begin(), batches_.end(), [&](const BatchPtr& b) { return b->last < from; });
  for (; at != batches_.end() && (*at)->last < to; ++at) {
    if (!batches.empty() && bytes + (*at)->bytes.size() > max_bytes) break;
    bytes += (*at)->bytes.size();
    batches.push_back(*at);
  }
  return batches;
}

}  // namespace hayward::log
