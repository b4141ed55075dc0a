#include "log/store/snapshot_installer.h"

#include <fcntl.h>

#include <utility>

#include "log/io/files.h"

namespace hayward::log {
namespace {

std::string part_name(core::SnapshotId id) {
  std::string name = snapshot_file_name(id);
  name.insert(name.size() - checkpoint_suffix.size(), "-leader");
  return name.append(part_suffix);
}

}  // namespace

void SnapshotInstaller::write(core::WriteSnapshotPart&& part) {
  if (!context_.stopped()) write_part(std::move(part));
}

BackgroundTask SnapshotInstaller::write_part(core::WriteSnapshotPart part) {
  const std::string path = context_.path(part_name(part.id));
  bool ok = co_await write_bytes(part, path);
  if (ok && part.last) {
    ok = co_await appender_.replace_by_snapshot(part.id, path);
    const std::int64_t size = part.position + static_cast<std::int64_t>(part.bytes.size());
    if (ok) snapshots_.loaded({part.id, size, part.last_contained_wall_ms});
    last_path_.clear();
  }
  if (context_.failed()) co_return;
  if (!ok) co_await unlink_file(context_.port, path);
  if (context_.events.snapshot_part_written) context_.events.snapshot_part_written(part.id, ok, ok && part.last);
}

// If a write fails, the log continues to work. Only this snapshot is given up.
Task<bool> SnapshotInstaller::write_bytes(const core::WriteSnapshotPart& part, const std::string& path) {
  if (part.position == 0) {
    // Remove the file of an earlier download that was not completed, for example because the leader changed.
    if (!last_path_.empty() && last_path_ != path) co_await unlink_file(context_.port, last_path_);
    co_await unlink_file(context_.port, path);
    last_path_ = path;
  }
  const int flags = O_WRONLY | (part.position == 0 ? O_CREAT | O_EXCL : 0);
  const std::int32_t fd = co_await open_file(context_.port, path, flags, 0600);
  std::int32_t result = fd;
  if (fd >= 0) {
    result = co_await write_fully(context_.port, fd, part.bytes, static_cast<std::uint64_t>(part.position), false);
    const bool must_sync =
        part.last || context_.options.is_sync_due(part.position, part.position + std::ssize(part.bytes));
    if (result == 0 && must_sync) result = co_await sync_file(context_.port, fd);
    co_await close_file(context_.port, fd);
  }
  if (result < 0 && context_.events.note) {
    context_.events.note("cannot store the snapshot from the leader: " +
                         io_error(path, "write", result).error().to_line() + "; this node requests the snapshot again");
  }
  co_return result >= 0;
}

}  // namespace hayward::log
