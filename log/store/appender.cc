#include "log/store/appender.h"

#include <algorithm>
#include <utility>

#include "log/io/files.h"
#include "schemas/batch/batch_reader.h"

namespace hayward::log {

void Appender::append(BatchPtr batch) {
  if (context_.failed()) return;
  HAYWARD_ASSERT(batch->base == end_, "a batch must begin at the end of the log");
  end_ = Offset{batch->last.value + 1};
  cache_.append(batch);
  queue_.emplace_back(std::move(batch));
  start_writing();
}

void Appender::truncate(Offset end) {
  if (context_.failed() || end >= end_) return;
  drop_from_memory(end);
  end_ = end;
  queue_.emplace_back(Truncation{end});
  start_writing();
}

void Appender::drop_from_memory(Offset end) {
  while (!queue_.empty()) {
    const BatchPtr* last = std::get_if<BatchPtr>(&queue_.back());
    if (!last || (*last)->base < end) break;
    queue_.pop_back();
  }
  ++generation_;
  cache_.truncate(end);
}

Offset Appender::flushed_end_after_truncations() const {
  Offset end = segments_.flushed_end();
  for (const Item& item : queue_)
    if (const auto* truncation = std::get_if<Truncation>(&item)) end = std::min(end, truncation->end);
  return end;
}

Task<bool> Appender::close() {
  co_await idle_.opened();
  Segment& active = segments_.active();
  bool ok = !context_.failed();
  if (ok) {
    const std::int32_t written = co_await write_index_entries(context_, active);
    ok = check(written, context_.path(active.file_name(index_suffix)), "write");
  }
  active.close_files();
  co_return ok;
}

void Appender::start_writing() {
  if (idle_.is_open()) run();
}

BackgroundTask Appender::run() {
  idle_.shut();
  // Continue in the next loop iteration, so that all appends of the present iteration are written together.
  co_await wait_for_next_iteration(context_.port);
  while (!queue_.empty() && !context_.failed()) {
    bool ok = true;
    // A truncation stays in the queue until it is done, because flushed_end_after_truncations() searches the queue for
    // it.
    if (const auto* truncation = std::get_if<Truncation>(&queue_.front())) {
      ok = co_await truncate_to(truncation->end);
      if (ok) queue_.pop_front();
    } else if (auto* replacement = std::get_if<Replacement>(&queue_.front())) {
      ok = co_await install_snapshot(std::move(*replacement));
      if (ok) queue_.pop_front();
    } else if (must_roll(*std::get<BatchPtr>(queue_.front()), segments_.active().size)) {
      ok = co_await roll();
    } else {
      ok = co_await write_group();
    }
    if (!ok) break;
  }
  HAYWARD_ASSERT(context_.failed() || segments_.flushed_end() >= end_, "an idle log has flushed all its batches");
  idle_.release();
}

bool Appender::must_roll(const EncodedBatch& next, std::int64_t size_before) const {
  const Segment& active = segments_.active();
  if (size_before == 0) return false;
  return size_before + static_cast<std::int64_t>(next.bytes.size()) > context_.options.segment_bytes ||
         next.last.value - active.base.value > INT32_MAX ||
         (active.first_wall_ms >= 0 && next.append_wall_ms - active.first_wall_ms > context_.options.segment_ms);
}

bool Appender::check(std::int32_t result, const std::string& path, const std::string& what) {
  if (result < 0) context_.fail(io_error(path, what, result).error());
  return result >= 0;
}

Task<bool> Appender::roll() {
  Segment& old = segments_.active();
  old.index.finish();
  const std::int32_t written = co_await write_index_entries(context_, old);
  if (!check(written, context_.path(old.file_name(index_suffix)), "write")) co_return false;
  auto segment = co_await create_segment(context_, old.end);
  if (!check(segment)) co_return false;
  old.close_files();
  segments_.all.push_back(std::move(*segment));
  co_return true;
}

Task<bool> Appender::write_group() {
  std::vector<BatchPtr> group;
  std::vector<iovec> parts;
  std::size_t bytes = 0;
  Segment& active = segments_.active();
  while (!queue_.empty() && group.size() < context_.options.batches_per_write) {
    const BatchPtr* next = std::get_if<BatchPtr>(&queue_.front());
    if (!next || must_roll(**next, active.size + static_cast<std::int64_t>(bytes))) break;
    if (!group.empty() && bytes + (*next)->bytes.size() > context_.options.bytes_per_write) break;
    bytes += (*next)->bytes.size();
    parts.push_back(as_iovec((*next)->bytes));
    group.push_back(*next);
    queue_.pop_front();
  }
  HAYWARD_ASSERT(group.front()->base == active.end, "S1: a write continues the offsets of its segment");
  std::int32_t result =
      co_await context_.write_durably(active.file->fd(), std::move(parts), static_cast<std::uint64_t>(active.size));
  if (!check(result, context_.path(active.file_name()),
             "write and sync offsets " + std::to_string(group.front()->base.value) + " to " +
                 std::to_string(group.back()->last.value) + " at byte " + std::to_string(active.size)))
    co_return false;
  // If another part of the log has failed during this write, report nothing as flushed.
  if (context_.failed()) co_return false;
  on_written(group);
  co_return true;
}

void Appender::on_written(const std::vector<BatchPtr>& group) {
  Segment& active = segments_.active();
  for (const BatchPtr& batch : group) {
    const auto parsed = parse_batch_header(batch->bytes);
    HAYWARD_ASSERT(parsed.has_value() && parsed->size() == batch->bytes.size(),
                   "an appended batch must be well formed");
    active.add(*parsed);
    HAYWARD_ASSERT(active.end.value == batch->last.value + 1, "R10: the offsets on disk are those that were appended");
    state_.add_epoch(parsed->epoch, parsed->base_offset);
    cache_.flushed(batch);
  }
  mark_writer_.flushed(active.last);
  // Do not report active.end: if a truncation was requested during the write, it may remove some of the batches in
  // `group`, and new batches with the same offsets may already be waiting.
  if (context_.events.flushed) context_.events.flushed(flushed_end_after_truncations());
}

}  // namespace hayward::log
