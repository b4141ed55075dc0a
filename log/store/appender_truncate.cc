// The part of Appender that removes data. A follower removes uncommitted batches that differ from its leader's log, and
// replaces its whole log when the leader sends a snapshot. What leaves the log is set aside first.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "log/io/batch_cursor.h"
#include "log/io/files.h"
#include "log/store/appender.h"

namespace hayward::log {
namespace {

struct Cut {
  std::int32_t error = 0;
  FlushMark last;  // the last batch that ends at or below the requested offset
};

// Finds the last batch below `end`, where `end` lies inside the segment.
Task<Cut> locate(ring::Port& port, const Segment& segment, OpenFilePtr file, Offset end) {
  Cut cut;
  // Start at or before the batch that holds the offset end - 1: the loop must see the last batch that remains.
  BatchCursor cursor(port, file->fd(), segment.position_before(Offset{end.value - 1}), segment.size);
  while (!cursor.at_end()) {
    const BatchCheck check = cursor.peek();
    if (check.outcome == BatchCheck::Outcome::need_more) {
      cut.error = co_await cursor.fill(check.needed);
      if (cut.error < 0) co_return cut;
      continue;
    }
    // The checksum of a batch does not cover its offset.
    const bool follows = cut.last.position == 0 || check.header.base_offset == cut.last.end;
    if (check.outcome == BatchCheck::Outcome::bad || !follows) {
      cut.error = -EBADMSG;
      co_return cut;
    }
    if (check.header.last_offset() >= end) break;
    cursor.advance(check.header.size());
    cut.last = mark_of(check.header, segment.base, cursor.position());
  }
  co_return cut;
}

void report_cut(Context& context, const SetAside& aside) {
  const auto line = aside.report();
  if (line && context.events.note) context.events.note(*line);
}

}  // namespace

Task<bool> Appender::truncate_to(Offset end) {
  HAYWARD_ASSERT(end <= segments_.flushed_end(), "the batches that a truncation keeps are written before it");
  if (end == segments_.flushed_end()) co_return true;
  const auto kept = co_await last_batch_below(end);
  if (!check(kept)) co_return false;
  // Lower the flush mark first: a log that is shorter than its mark would count as damaged after a crash. The new mark
  // contains the last batch that remains. So if the process ends here, the next start still notices if one of the
  // remaining batches is lost.
  const bool marked = co_await mark_writer_.set_durably(*kept);
  if (!marked) co_return false;
  SetAside aside(context_, &trash_);
  // Remove segments from the last one backwards, so that a crash leaves no gap. One segment always remains; it may be
  // empty. Check the condition again after each co_await, because retention removes segments from the front at the same
  // time.
  while (segments_.all.size() > 1 && segments_.active().base >= end) {
    const bool discarded = co_await discard_last_segment(aside);
    if (!discarded) co_return false;
    const auto opened = co_await open_segment(context_, segments_.active());
    if (!check(opened)) co_return false;
  }
  Segment& active = segments_.active();
  // From here on, readers must not use the bytes that are about to be removed. The new generation makes running readers
  // start again.
  active.cut_after(*kept);
  HAYWARD_ASSERT(active.end == std::max(end, active.base), "R8: a truncation ends at the requested offset");
  ++generation_;
  const auto copied = co_await aside.copy_end(active.file_name(), active.size, end, SetAside::OnFullDisk::fail);
  if (!check(copied)) co_return false;
  report_cut(context_, aside);
  const std::string path = context_.path(active.file_name());
  const auto size = static_cast<std::uint64_t>(active.size);
  std::int32_t result = co_await truncate_file(context_.port, active.file->fd(), size);
  if (result == 0) result = co_await sync_file(context_.port, active.file->fd());
  if (!check(result, path, "truncate at byte " + std::to_string(active.size) + " and sync")) co_return false;
  result = co_await reset_index_files(context_, active);
  if (!check(result, context_.path(active.file_name(index_suffix)), "truncate")) co_return false;
  co_return co_await state_.truncate_epochs(end);
}

Task<Result<FlushMark>> Appender::last_batch_below(Offset end) {
  const Segment* holder = segments_.find(end);
  if (holder && holder->base == end) {
    // `end` lies between two segments, or at the start of the log.
    for (const Segment& segment : segments_.all)
      if (segment.end == end) co_return segment.last;
    co_return FlushMark();
  }
  const std::string path = context_.path(holder ? holder->file_name() : segments_.all.front().file_name());
  Cut cut;
  if (holder) {
    OpenFilePtr file = holder->file;
    if (!file) {
      const std::int32_t fd = co_await open_file(context_.port, path, O_RDONLY);
      if (fd < 0) co_return io_error(path, "open", fd);
      file = context_.adopt(fd);
    }
    cut = co_await locate(context_.port, *holder, std::move(file), end);
    // No checksum covers the epoch, and recovery trusts the one in the flush mark. Epochs are known from the log start.
    const bool has_known_epoch = cut.error == 0 && cut.last.end > segments_.log_start;
    if (has_known_epoch && cut.last.epoch != state_.epoch_at(Offset{cut.last.end.value - 1})) cut.error = -EBADMSG;
    if (cut.error < 0)
      co_return io_error(path, "read for a truncation to offset " + std::to_string(end.value), cut.error);
  }
  if (cut.last.end == end) co_return cut.last;
  co_return std::unexpected(LogError{
      LogError::Kind::invalid_argument, path, "a batch that begins at offset " + std::to_string(end.value),
      "no such batch", "The leader requested this truncation: compare the leader's log with `hayward inspect`"});
}

Task<bool> Appender::discard_last_segment(SetAside& aside) {
  const Offset base = segments_.active().base;
  segments_.all.pop_back();
  co_return co_await discard_segment(aside, base);
}

Task<bool> Appender::discard_segment(SetAside& aside, Offset base) {
  const auto moved = co_await aside.move_file(segment_file_name(base, log_suffix));
  if (!check(moved)) co_return false;
  const auto discarded = co_await trash_.discard_segment(base);
  co_return check(discarded);
}

Task<bool> Appender::replace_by_snapshot(core::SnapshotId id, std::string part_path) {
  if (context_.stopped()) co_return false;
  drop_from_memory(Offset{0});
  segments_.log_start = end_ = id.end;
  queue_.emplace_back(Replacement{id, std::move(part_path)});
  start_writing();
  co_await idle_.opened();
  co_return !context_.failed();
}

// Installs the snapshot file first. If a crash interrupts the next steps, recovery sees that the log is older than its
// newest snapshot, and starts a new log at the end of this snapshot. Then resets the flush mark, and removes the
// segments from the last one backwards, so that a crash leaves no gap.
Task<bool> Appender::install_snapshot(Replacement order) {
  const std::string path = context_.path(snapshot_file_name(order.id));
  const std::int32_t renamed = co_await rename_file(context_.port, order.part_path, path);
  if (!check(renamed, path, "rename to this name from " + order.part_path)) co_return false;
  const auto synced = co_await sync_directory(context_.port, context_.directory);
  if (!check(synced)) co_return false;
  const bool marked = co_await mark_writer_.set_durably(FlushMark());
  if (!marked) co_return false;
  SetAside aside(context_, &trash_);
  const auto moved = co_await aside.move_snapshot_before(order.id);
  if (!check(moved)) co_return false;
  while (segments_.all.size() > 1) {
    const bool discarded = co_await discard_last_segment(aside);
    if (!discarded) co_return false;
  }
  // There must always be an active segment in memory. The old one stays there until the new one exists.
  segments_.active().close_files();
  const bool discarded = co_await discard_segment(aside, segments_.active().base);
  if (!discarded) co_return false;
  report_cut(context_, aside);
  auto created = co_await create_segment(context_, order.id.end);
  if (!check(created)) co_return false;
  segments_.all.assign(1, std::move(*created));
  co_return co_await state_.truncate_epochs(Offset{0});
}

}  // namespace hayward::log
