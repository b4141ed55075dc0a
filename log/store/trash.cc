#include "log/store/trash.h"

#include <utility>

#include "log/io/files.h"

namespace hayward::log {

Task<Result<void>> Trash::discard(std::vector<std::string> names) {
  std::vector<std::string> deleted;
  for (const std::string& name : names) {
    const std::string from = context_.path(name);
    const std::string to = from + std::string(deleted_suffix);
    const std::int32_t result = co_await rename_file(context_.port, from, to);
    if (result == -ENOENT) continue;
    if (result < 0) co_return io_error(from, "rename to " + to, result);
    deleted.push_back(to);
  }
  const auto synced = co_await sync_directory(context_.port, context_.directory);
  if (!synced) co_return synced;
  if (!deleted.empty()) unlink_later(std::move(deleted));
  co_return Result<void>();
}

Task<Result<void>> Trash::discard_segment(Offset base) {
  std::vector<std::string> names;
  for (const std::string_view suffix : {log_suffix, index_suffix, time_index_suffix, producer_snapshot_suffix})
    names.push_back(segment_file_name(base, suffix));
  co_return co_await discard(std::move(names));
}

BackgroundTask Trash::unlink_later(std::vector<std::string> paths) {
  const bool due = co_await context_.sleep_ms(context_.options.delete_delay_ms);
  if (!due) co_return;
  for (std::string& path : paths) enqueue({std::move(path), false});
}

BackgroundTask Trash::discard_temporary(std::string path) {
  // The file may still be closing, and an open file would be deleted in one piece.
  co_await context_.sleep_ms(context_.options.deletion_pause_ms);
  enqueue({std::move(path), true});
}

void Trash::enqueue(Doomed file) {
  queue_.push_back(std::move(file));
  if (queue_.size() == 1) delete_queued();
}

BackgroundTask Trash::delete_queued() {
  for (; !queue_.empty(); queue_.pop_front()) {
    const Doomed& file = queue_.front();
    while (!context_.stopped()) {
      const std::int32_t shrunk = co_await shrink_unused(context_.port, file.path, context_.options.bytes_per_deletion);
      if (shrunk <= 0) break;
      co_await context_.sleep_ms(context_.options.deletion_pause_ms);
    }
    const auto removed = co_await remove_file(context_.port, file.path);
    if (!removed && !file.may_fail) context_.fail(removed.error());
  }
}

}  // namespace hayward::log
