#include "log/store/snapshots.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "log/io/files.h"
#include "log/store/snapshot_check.h"

namespace hayward::log {
namespace {

constexpr unsigned snapshot_mode = 0400;  // Java makes finished checkpoints read-only, too

std::string part_name(core::SnapshotId id, std::uint64_t number) {
  std::string name = snapshot_file_name(id);
  name.insert(name.size() - checkpoint_suffix.size(), "-" + std::to_string(number));
  return name.append(part_suffix);
}

}  // namespace

void Snapshots::write(core::WriteSnapshot&& order) {
  if (!context_.stopped()) write_snapshot(std::move(order));
}

BackgroundTask Snapshots::write_snapshot(core::WriteSnapshot order) {
  Result<void> done;
  if (order.begins) {
    if (part_ && std::cmp_greater(part_->size, context_.options.bytes_per_deletion)) {
      std::string abandoned = std::move(part_->path);
      part_.reset();
      trash_.discard_temporary(std::move(abandoned));
    }
    co_await discard_part();
    done = co_await begin_part(order.id);
  }
  if (done) done = co_await write_part(order);
  if (!done) {
    co_await discard_part();
    if (context_.events.note)
      context_.events.note("cannot write a metadata snapshot: " + done.error().to_line() +
                           "; Hayward tries again when the next snapshot is due");
    if (context_.events.snapshot_written) context_.events.snapshot_written(order.id, false, 0);
    co_return;
  }
  if (!order.ends) {
    if (context_.events.snapshot_batches_written) context_.events.snapshot_batches_written(order.id);
    co_return;
  }
  const std::int64_t size = part_->size;
  const bool finished = co_await finish_part(order.last_contained_wall_ms);
  if (finished && context_.events.snapshot_written) context_.events.snapshot_written(order.id, true, size);
}

void Snapshots::loaded(const Snapshot& snapshot) {
  std::erase_if(all_, [&](const Snapshot& s) { return s.id == snapshot.id; });
  const auto at = std::lower_bound(all_.begin(), all_.end(), snapshot.id,
                                   [](const Snapshot& s, core::SnapshotId id) { return s.id < id; });
  all_.insert(at, snapshot);
}

Task<Result<void>> Snapshots::begin_part(core::SnapshotId id) {
  std::string path = context_.path(part_name(id, ++parts_));
  const std::int32_t fd = co_await open_file(context_.port, path, O_WRONLY | O_CREAT | O_EXCL, snapshot_mode);
  if (fd < 0) co_return io_error(path, "create", fd);
  part_ = Part{id, std::move(path), context_.adopt(fd)};
  co_return Result<void>();
}

Task<Result<void>> Snapshots::write_part(const core::WriteSnapshot& order) {
  if (!part_ || part_->id != order.id)
    co_return std::unexpected(LogError{LogError::Kind::invalid_argument, context_.path(snapshot_file_name(order.id)),
                                       "the earlier parts of this snapshot", "no part file", "Please report this bug"});
  const OpenFilePtr file = part_->file;
  std::int32_t result = 0;
  for (std::size_t next = 0; next < order.batches.size() && result == 0;) {
    std::vector<iovec> parts;
    std::size_t bytes = 0;
    for (; next < order.batches.size() && parts.size() < context_.options.batches_per_write; ++next) {
      if (!parts.empty() && bytes + order.batches[next].size() > context_.options.bytes_per_write) break;
      parts.push_back(as_iovec(order.batches[next]));
      bytes += order.batches[next].size();
    }
    result = co_await write_fully(context_.port, file->fd(), std::move(parts), static_cast<std::uint64_t>(part_->size),
                                  false);
    const std::int64_t before = part_->size;
    part_->size += static_cast<std::int64_t>(bytes);
    if (result == 0 && context_.options.is_sync_due(before, part_->size))
      result = co_await sync_file(context_.port, file->fd());
  }
  if (result == 0 && order.ends) result = co_await sync_file(context_.port, file->fd());
  if (result < 0) co_return io_error(part_->path, "write and sync", result);
  co_return Result<void>();
}

Task<bool> Snapshots::discard_part() {
  if (!part_) co_return false;
  const std::string path = part_->path;
  part_.reset();
  co_await unlink_file(context_.port, path);
  co_return true;
}

Task<bool> Snapshots::finish_part(std::int64_t last_contained_wall_ms) {
  const Part part = std::move(*part_);
  part_.reset();
  const std::string path = context_.path(snapshot_file_name(part.id));
  const std::int32_t renamed = co_await rename_file(context_.port, part.path, path);
  if (renamed < 0) context_.fail(io_error(path, "rename to this name from " + part.path, renamed).error());
  const auto synced = co_await sync_directory(context_.port, context_.directory);
  if (!synced) context_.fail(synced.error());
  if (context_.failed()) co_return false;
  const auto at = std::lower_bound(all_.begin(), all_.end(), part.id,
                                   [](const Snapshot& s, core::SnapshotId id) { return s.id < id; });
  const Snapshot written{part.id, part.size, last_contained_wall_ms};
  ++written_;
  if (at != all_.end() && at->id == part.id) *at = written;
  else all_.insert(at, written);
  co_return true;
}

void Snapshots::read(core::SnapshotId id, std::int64_t position, std::int32_t length, driver::LogPort::ReadDone done) {
  const auto found = std::find_if(all_.begin(), all_.end(), [id](const Snapshot& s) { return s.id == id; });
  if (context_.stopped() || found == all_.end() || position < 0 || position > found->size || length < 0)
    return done(false, {});
  const std::int64_t wanted = std::min(length, max_read_bytes);
  read_bytes(*found, position, static_cast<std::int32_t>(std::min(wanted, found->size - position)), std::move(done));
}

void Snapshots::read_history(const std::string& name, std::int64_t position, std::int32_t length,
                             driver::LogPort::ReadDone done) {
  std::vector<HistoryFile> files(all_.size());
  std::ranges::transform(all_, files.begin(), &Snapshot::as_history);
  history_.read(std::move(files), name, position, length, std::move(done));
}

Task<bool> Snapshots::is_intact(core::SnapshotId id, std::int64_t size) {
  // Many replicas may request the snapshot at the same time. One check is enough for all of them.
  const bool is_being_checked = !no_check_.is_open();
  if (is_being_checked) co_await no_check_.opened();
  if (id == intact_ && context_.port.now_ns() < intact_until_ns_) co_return true;
  if (is_being_checked) co_return false;
  no_check_.shut();
  const auto checked = co_await check_snapshot(context_.port, context_.path(snapshot_file_name(id)), size, id.epoch,
                                               true, context_.options.bytes_per_scan);
  if (checked) {
    failed_reads_ = 0;
    intact_ = id;
    intact_until_ns_ = context_.port.now_ns() + check_interval_ns;
    no_check_.release();
    co_return true;
  }
  // A single read error is no proof of damage, because the next read may succeed. After max_failed_reads errors in a
  // row, the file counts as damaged.
  const bool is_damaged = checked.error().kind == LogError::Kind::damaged || ++failed_reads_ >= max_failed_reads;
  // Report no damage if retention has removed the snapshot during the check.
  if (is_damaged && std::ranges::any_of(all_, [id](const Snapshot& kept) { return kept.id == id; })) {
    failed_reads_ = 0;
    LogError error = checked.error();
    error.advice = "Hayward does not send it to other nodes, and writes a new one. Check the disk";
    if (context_.events.note) context_.events.note(error.to_line());
    if (context_.events.snapshot_damaged) context_.events.snapshot_damaged(id);
  }
  no_check_.release();
  co_return false;
}

// A Java follower does not check a snapshot before it installs it. After it has installed a damaged snapshot, it can
// never start again. So Hayward checks the whole file before it sends the first bytes.
BackgroundTask Snapshots::read_bytes(Snapshot snapshot, std::int64_t position, std::int32_t length,
                                     driver::LogPort::ReadDone done) {
  const bool intact = position > 0 || co_await is_intact(snapshot.id, snapshot.size);
  if (!intact) {
    done(false, {});
    co_return;
  }
  const SharedPieces::Place place{written_, snapshot.id, position, length};
  if (driver::LogBytes shared = pieces_.find(place); shared.owner != nullptr) {
    co_await wait_for_next_iteration(context_.port);  // the caller limits its work by the reads that are running
    done(true, std::move(shared));
    co_return;
  }
  const std::string path = context_.path(snapshot_file_name(snapshot.id));
  const OpenFilePtr file = co_await context_.open_for_replica(path);
  if (!file) {  // retention has removed the snapshot
    done(false, {});
    co_return;
  }
  const auto size = static_cast<std::size_t>(length);
  std::shared_ptr<std::byte[]> memory = std::make_unique_for_overwrite<std::byte[]>(size);
  const MutableBytes bytes(memory.get(), size);
  const std::int64_t count =
      co_await read_fully(context_.port, file->fd(), bytes, static_cast<std::uint64_t>(position));
  if (count != length) {
    done(false, {});
    co_return;
  }
  done(true, pieces_.add(place, memory));
}

BackgroundTask Snapshots::apply_retention_regularly() {
  for (bool go_on = true; go_on;) {
    go_on = co_await context_.sleep_ms(context_.options.clean_interval_ms);
    if (go_on) go_on = !context_.failed();
    if (go_on) go_on = co_await apply_retention();
    if (go_on && !all_.empty()) co_await history_.apply_limits(all_.front().as_history());
  }
}

bool Snapshots::must_remove_oldest() const {
  if (all_.size() < 2) return false;
  std::int64_t bytes = segments_.total_bytes();
  for (const Snapshot& snapshot : all_) bytes += snapshot.size;
  if (context_.options.retention_bytes >= 0 && bytes > context_.options.retention_bytes) return true;
  const std::int64_t age_ms = context_.port.wall_ms() - all_.front().last_contained_wall_ms;
  return context_.options.retention_ms >= 0 && age_ms > context_.options.retention_ms;
}

Task<bool> Snapshots::apply_retention() {
  bool ok = true;
  while (ok && must_remove_oldest()) {
    // If the newest snapshot is damaged, the older files are the only copy of its records on this disk.
    const Snapshot newest = all_.back();
    const bool intact = co_await is_intact(newest.id, newest.size);
    if (!intact || context_.stopped()) break;
    if (!must_remove_oldest()) break;
    if (hold_.postpones(all_[1].id.end, context_.port.now_ns())) co_return true;
    ok = co_await remove_oldest();
  }
  hold_.check_completed();
  co_return ok;
}

Task<bool> Snapshots::remove_oldest() {
  const Snapshot dropped = all_.front();
  all_.erase(all_.begin());
  const Offset start = all_.front().id.end;
  if (start > segments_.log_start) {
    segments_.log_start = start;
    state_.advance_epochs(start);
    if (context_.events.log_start_moved) context_.events.log_start_moved(start);
  }
  co_await history_.offer(dropped.as_history());  // first, because a start deletes a snapshot before the first segment
  // Remove one segment at a time, beginning with the oldest, so that a crash leaves no gap.
  while (segments_.all.size() > 1 && segments_.all.front().end <= start) {
    const Offset base = segments_.all.front().base;
    const HistoryFile segment{base, segments_.all.front().end, segments_.all.front().size};
    segments_.all.pop_front();
    co_await history_.offer(segment);
    const auto discarded = co_await trash_.discard_segment(base);
    if (!discarded) {
      context_.fail(discarded.error());
      co_return false;
    }
  }
  std::vector<std::string> names(1, snapshot_file_name(dropped.id));
  const auto discarded = co_await trash_.discard(std::move(names));
  if (!discarded) context_.fail(discarded.error());
  co_return discarded.has_value();
}

}  // namespace hayward::log
