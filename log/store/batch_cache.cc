#include "log/store/batch_cache.h"

#include <utility>

namespace hayward::log {

void BatchCache::append(BatchPtr batch) {
  window_.append(batch);
  unflushed_.push_back(std::move(batch));
  evict();
}

void BatchCache::flushed(const BatchPtr& batch) {
  // Batches are flushed in the order in which they were appended. So if `batch` is not the first unflushed batch, it
  // has been truncated.
  if (unflushed_.empty() || unflushed_.front() != batch) return;
  unflushed_.pop_front();
  evict();
}

void BatchCache::evict() {
  while (window_.bytes() > limit_bytes_ && window_.count() > unflushed_.size()) window_.drop_first();
}

void BatchCache::truncate(Offset end) {
  window_.truncate(end);
  while (!unflushed_.empty() && unflushed_.back()->last >= end) unflushed_.pop_back();
}

}  // namespace hayward::log
