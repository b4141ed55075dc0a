// See history_store.h.
#include "log/store/history_store.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

#include "engine/base/text.h"
#include "log/io/files.h"
#include "schemas/runtime/assert.h"

namespace hayward::log {
namespace {

driver::LogBytes as_log_bytes(Buffer buffer) {
  auto owner = std::make_shared<Buffer>(std::move(buffer));
  driver::LogBytes bytes;
  if (!owner->empty()) bytes.parts.emplace_back(*owner);
  bytes.owner = std::move(owner);
  return bytes;
}

}  // namespace

void HistoryStore::adopt_files(const std::vector<std::string>& files_in_folder) {
  for (const std::string& name : files_in_folder) {
    if (!name.ends_with(history_suffix)) continue;
    if (const auto file = parse_history_name(name, context_.port.file_size(context_.path(name).c_str())))
      files_.push_back(*file);
  }
  sort_history(files_);
}

std::int64_t HistoryStore::bytes_after(Offset offset) const {
  std::int64_t bytes = 0;
  for (const HistoryFile& file : files_) bytes += file.end > offset ? file.size : 0;
  return bytes;
}

// Others can fill the disk, so the history store never takes more than it leaves free.
std::int64_t HistoryStore::most_bytes() const {
  const LogOptions& options = context_.options;
  if (options.history_ms == 0) return 0;
  const std::int64_t free = options.free_bytes ? options.free_bytes() : INT64_MAX;
  return std::min(options.history_bytes, free / 2 + bytes_after(no_offset) / 2);
}

// The history can only be cut at a snapshot, but those are large. So one is kept for each half of the time, and for
// each quarter of the size.
bool HistoryStore::needs_snapshot(const HistoryFile& snapshot) const {
  const Offset first = first_offset();
  if (snapshot.end == Offset{0} || snapshot.end < first) return false;
  const auto last =
      std::find_if(files_.rbegin(), files_.rend(), [](const auto& file) { return file.snapshot.has_value(); });
  if (last == files_.rend() || last->end < first) return true;
  return std::abs(snapshot.time_ms - last->time_ms) >= context_.options.history_ms / 2 ||
         bytes_after(last->end) >= most_bytes() / 4;
}

Task<bool> HistoryStore::offer(HistoryFile file) {
  if (file.size == 0 || file.size > most_bytes() || (file.snapshot && !needs_snapshot(file))) co_return false;
  const std::string from = context_.path(file.original_name()), to = context_.path(file.name());
  const std::int32_t renamed = co_await rename_file(context_.port, from, to);
  if (renamed < 0) co_return false;
  std::erase_if(files_, [&](const HistoryFile& kept) { return kept.name() == file.name(); });
  files_.push_back(file);
  sort_history(files_);
  co_return true;
}

// Moves the beginning from one snapshot to the next, while what lies before that one must go.
std::size_t HistoryStore::surplus_files(const HistoryFile& next) const {
  const Offset first = first_offset();
  const std::int64_t most = most_bytes(), oldest_ms = context_.port.wall_ms() - context_.options.history_ms;
  std::size_t surplus = 0;
  bool is_usable = first == Offset{0} && bytes_after(no_offset) <= most;
  for (std::size_t i = 0; i <= files_.size(); ++i) {
    const HistoryFile& file = i < files_.size() ? files_[i] : next;
    if (!file.snapshot) continue;
    if (is_usable && file.time_ms > oldest_ms) break;
    surplus = i;
    is_usable = file.end >= first && file.size + bytes_after(file.end) <= most;
  }
  return surplus;
}

Task<bool> HistoryStore::forget_missing_files() {
  for (std::size_t i = files_.size(); i-- > 0;) {
    const std::string path = context_.path(files_[i].name());
    const std::int32_t fd = co_await open_file(context_.port, path, O_RDONLY);
    if (fd >= 0) co_await close_file(context_.port, fd);
    if (fd == -ENOENT) files_.erase(files_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  co_return true;
}

Task<bool> HistoryStore::apply_limits(HistoryFile next) {
  HAYWARD_ASSERT(next.snapshot.has_value(), "the history can be cut there");
  if (files_.empty()) co_return true;
  co_await forget_missing_files();
  for (std::size_t left = surplus_files(next); left > 0; --left) {
    const std::string path = context_.path(files_.front().name()), doomed = path + std::string(deleted_suffix);
    files_.erase(files_.begin());
    const std::int32_t renamed = co_await rename_file(context_.port, path, doomed);
    if (renamed == 0) trash_.discard_temporary(doomed);
    else if (renamed != -ENOENT && context_.events.note)
      context_.events.note(io_error(path, "delete this file of the history", renamed).error().to_line());
  }
  HAYWARD_ASSERT(bytes_after(no_offset) <= context_.options.history_bytes, "the history store is within its limit");
  co_return true;
}

// The name comes from the network, so it is only compared, and never becomes a part of a path.
void HistoryStore::read(std::vector<HistoryFile> snapshots, const std::string& name, std::int64_t position,
                        std::int32_t length, driver::LogPort::ReadDone done) {
  std::vector<HistoryFile> all = std::move(snapshots);
  for (const Segment& segment : segments_.all) all.push_back({segment.base, segment.end, segment.size});
  const auto in_log = std::ssize(all);
  all.insert(all.end(), files_.begin(), files_.end());
  if (name.empty()) return done(true, as_log_bytes(to_buffer(render_history_list(all))));
  const auto file = std::ranges::find(all, name, &HistoryFile::original_name);
  if (context_.stopped() || file == all.end() || position < 0 || position >= file->size) return done(true, {});
  const auto wanted = std::min<std::int64_t>(std::clamp(length, 0, max_read_bytes), file->size - position);
  read_piece(context_.path(file - all.begin() < in_log ? file->original_name() : file->name()), position,
             static_cast<std::size_t>(wanted), std::move(done));
}

BackgroundTask HistoryStore::read_piece(std::string path, std::int64_t position, std::size_t length,
                                        driver::LogPort::ReadDone done) {
  const OpenFilePtr file = co_await context_.open_for_replica(path);
  Buffer bytes(length);
  std::int64_t count = 0;
  if (file) count = co_await read_fully(context_.port, file->fd(), bytes, static_cast<std::uint64_t>(position));
  bytes.resize(static_cast<std::size_t>(std::max<std::int64_t>(count, 0)));
  done(true, as_log_bytes(std::move(bytes)));
}

}  // namespace hayward::log
