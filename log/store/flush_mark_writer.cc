#include "log/store/flush_mark_writer.h"

#include "log/io/files.h"

namespace hayward::log {

void FlushMarkWriter::flushed(FlushMark mark) {
  HAYWARD_ASSERT(mark.end > mark_.end, "S2: a flush raises the flush mark");
  mark.sequence = mark_.sequence + 1;
  mark_ = mark;
  dirty_ = unsynced_ = true;
  if (idle_.is_open()) write_marks();
  if (synced_.is_open()) sync_later();
}

BackgroundTask FlushMarkWriter::write_marks() {
  idle_.shut();
  while (dirty_ && !context_.failed()) {
    dirty_ = false;
    const bool written = co_await write(mark_, false);
    if (!written) break;
  }
  idle_.release();
}

Task<bool> FlushMarkWriter::write(FlushMark mark, bool durable) {
  const FlushMarkSlot slot = encode_flush_mark(mark);
  const std::uint64_t offset = flush_mark_offset(mark.sequence);
  std::int32_t result = 0;
  if (durable) result = co_await context_.write_durably(file_->fd(), slot, offset);
  else result = co_await write_fully(context_.port, file_->fd(), slot, offset, false);
  if (result < 0) context_.fail(io_error(context_.path(flush_mark_name), "write the flush mark", result).error());
  co_return result == 0;
}

BackgroundTask FlushMarkWriter::sync_later() {
  synced_.shut();
  bool go_on = true;
  while (go_on && unsynced_) {
    go_on = co_await context_.sleep_ms(context_.options.mark_sync_delay_ms);
    if (go_on) go_on = !context_.failed();
    if (go_on) go_on = co_await sync();
  }
  synced_.release();
}

Task<bool> FlushMarkWriter::sync() {
  unsynced_ = false;
  const std::int32_t result = co_await sync_file(context_.port, file_->fd());
  if (result < 0) context_.fail(io_error(context_.path(flush_mark_name), "sync", result).error());
  co_return result == 0;
}

Task<bool> FlushMarkWriter::set_durably(FlushMark mark) {
  co_await idle_.opened();
  mark.sequence = mark_.sequence + 1;
  mark_ = mark;
  dirty_ = false;
  co_return co_await write(mark, true);
}

Task<bool> FlushMarkWriter::close() {
  co_await idle_.opened();
  co_await synced_.opened();
  const bool ok = context_.failed() || co_await sync();
  file_.reset();
  co_return ok;
}

}  // namespace hayward::log
