// See batch_window.h.
#include "engine/base/batch_window.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward {

std::size_t SharedBytes::size() const {
  std::size_t sum = 0;
  for (const Bytes part : parts) sum += part.size();
  return sum;
}

void BatchWindow::append(const BatchPtr& batch) {
  if (empty()) base_ = batch->base;
  HAYWARD_ASSERT(batch->base == base_of(count()), "a batch must begin directly after the previous one");
  if (batch->bytes.size() > max_copied_batch_bytes) runs_.push_back({end_position(), batch->bytes, batch});
  else if (!batch->bytes.empty()) copy_to_block(batch->bytes);
  batches_.push_back({Offset{batch->last.value + 1}, end_position() + batch->bytes.size()});
}

void BatchWindow::copy_to_block(Bytes batch) {
  if (room_.size() < batch.size()) {
    block_ = std::make_unique_for_overwrite<std::byte[]>(block_bytes);
    room_ = {block_.get(), block_bytes};
  }
  std::memcpy(room_.data(), batch.data(), batch.size());
  Run* last = runs_.empty() ? nullptr : &runs_.back();
  if (last != nullptr && last->owner == block_ && last->bytes.data() + last->bytes.size() == room_.data())
    last->bytes = {last->bytes.data(), last->bytes.size() + batch.size()};
  else runs_.push_back({end_position(), room_.first(batch.size()), block_});
  room_ = room_.subspan(batch.size());
}

void BatchWindow::drop_first() {
  HAYWARD_ASSERT(!empty(), "the window has a batch to drop");
  base_ = batches_.front().end;
  position_ = batches_.front().position;
  batches_.pop_front();
  while (!runs_.empty() && runs_.front().end_position() <= position_) runs_.pop_front();
}

// A response may still refer to the removed bytes, so their place in the block is not used again.
void BatchWindow::truncate(Offset end) {
  while (!empty() && batches_.back().end > end) batches_.pop_back();
  while (!runs_.empty() && (empty() || runs_.back().position >= end_position())) runs_.pop_back();
  if (!runs_.empty()) runs_.back().bytes = runs_.back().bytes.first(end_position() - runs_.back().position);
}

SharedBytes BatchWindow::read(Offset from, Offset to, std::size_t max_bytes) const {
  HAYWARD_ASSERT(empty() || from >= base_, "S1: a read begins with the batch that was asked for");
  const auto first = std::ranges::upper_bound(batches_, from, {}, &BatchEnd::end);
  if (first == batches_.end() || first->end > to) return {};
  const std::size_t begin = first == batches_.begin() ? position_ : std::prev(first)->position;
  const auto beyond = std::partition_point(std::next(first), batches_.end(), [&](const BatchEnd& batch) {
    return batch.end <= to && batch.position - begin <= max_bytes;
  });
  return between(begin, std::prev(beyond)->position);
}

SharedBytes BatchWindow::between(std::size_t begin, std::size_t end) const {
  const auto first = std::ranges::upper_bound(runs_, begin, {}, &Run::end_position);
  const auto beyond = std::ranges::lower_bound(first, runs_.end(), end, {}, &Run::position);
  SharedBytes found;
  auto owners = std::make_shared<std::vector<std::shared_ptr<const void>>>();
  found.parts.reserve(static_cast<std::size_t>(beyond - first));
  owners->reserve(found.parts.capacity());
  for (auto run = first; run != beyond; ++run) {
    const Bytes before_end = run->bytes.first(std::min(end, run->end_position()) - run->position);
    found.parts.push_back(before_end.subspan(std::max(begin, run->position) - run->position));
    owners->push_back(run->owner);
  }
  found.owner = std::move(owners);
  return found;
}

}  // namespace hayward
