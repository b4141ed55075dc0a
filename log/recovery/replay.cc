#include "log/recovery/replay.h"

#include <utility>

#include "log/io/batch_cursor.h"

namespace hayward::log {
namespace {

using Load = std::function<std::expected<void, std::string>(Bytes)>;

// Reads one file from byte `position` to byte `size`. Passes its batches to `load`, except those below offset `from`.
Task<Result<void>> load_file(Context& context, std::string path, std::int64_t position, std::int64_t size, Offset from,
                             const Load& load) {
  ring::Port& port = context.port;
  const std::int32_t fd = co_await open_file(port, path, O_RDONLY);
  if (fd < 0) co_return io_error(path, "open", fd);
  Result<void> result;
  BatchCursor cursor(port, fd, position, size, context.options.bytes_per_scan);
  while (!cursor.at_end() && result) {
    const BatchCheck check = cursor.peek();
    if (check.outcome == BatchCheck::Outcome::need_more) {
      const std::int32_t error = co_await cursor.fill(check.needed);
      if (error < 0) result = io_error(path, "read", error);
      continue;
    }
    if (check.outcome == BatchCheck::Outcome::bad) {
      result = std::unexpected(LogError{LogError::Kind::damaged, path, "",
                                        "damaged at byte " + std::to_string(cursor.position()) + " (expected " +
                                            check.expected + ", found " + check.found + ")",
                                        "Check the disk. The next start reports which offsets are lost and how to "
                                        "continue"});
      continue;
    }
    if (check.header.base_offset >= from) {
      if (const auto loaded = load(cursor.bytes(check)); !loaded)
        result = std::unexpected(LogError{LogError::Kind::record, path, "", loaded.error(), ""});
    }
    cursor.advance(check.header.size());
  }
  co_await close_file(port, fd);
  co_return result;
}

}  // namespace

Task<Result<void>> replay(Context& context, const Segments& segments, const core::LogState& state, Load load_snapshot,
                          Load load_log) {
  Offset from = state.start;
  if (!state.snapshots.empty()) {
    const core::SnapshotInfo& newest = state.snapshots.back();
    const auto loaded = co_await load_file(context, context.path(snapshot_file_name(newest.id)), 0, newest.size,
                                           Offset{0}, load_snapshot);
    if (!loaded) co_return loaded;
    from = newest.id.end;
  }
  for (const Segment& segment : segments.all) {
    if (segment.end <= from) continue;
    const std::int64_t position = from > segment.base ? segment.position_before(from) : 0;
    const auto loaded =
        co_await load_file(context, context.path(segment.file_name()), position, segment.size, from, load_log);
    if (!loaded) co_return loaded;
  }
  co_return Result<void>();
}

}  // namespace hayward::log
