// See set_aside.h.
#include "log/store/set_aside.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "engine/base/counted.h"
#include "log/io/copy_range.h"
#include "log/io/files.h"
#include "log/store/trash.h"

namespace hayward::log {
namespace {

struct AsideFile {
  std::int64_t cut = 0;  // 0: a damaged snapshot
  std::string path;
  std::int64_t size = 0;
};

Result<std::vector<std::string>> names_in_folder(Context& context) {
  int error = 0;
  auto names = context.port.list_directory(context.directory.c_str(), error);
  if (error < 0) return io_error(context.directory, "list the directory", error);
  return names;
}

// The oldest come first.
Result<std::vector<AsideFile>> list_aside_files(Context& context) {
  const auto names = names_in_folder(context);
  if (!names) return std::unexpected(names.error());
  std::vector<AsideFile> files;
  for (const std::string& name : *names) {
    if (!is_set_aside(name)) continue;
    const auto aside = parse_aside_name(name);
    std::string path = context.path(name);
    const std::int64_t size = std::max<std::int64_t>(context.port.file_size(path.c_str()), 0);
    files.push_back({aside ? aside->cut : 0, std::move(path), size});
  }
  std::ranges::sort(
      files, [](const AsideFile& a, const AsideFile& b) { return a.cut != b.cut ? a.cut < b.cut : a.path < b.path; });
  return files;
}

bool means_full_disk(std::int32_t result) { return result == -ENOSPC || result == -EDQUOT; }

std::string erased_for_space(std::int64_t bytes) {
  return counted(bytes, "byte that was set aside earlier was", "bytes that were set aside earlier were") +
         " erased, because the disk is full";
}

}  // namespace

Task<Result<bool>> SetAside::make_room(std::size_t files, std::int64_t bytes) {
  const std::int64_t limit = context_.options.set_aside_bytes;
  if (kept_files_ + files > max_aside_files || kept_bytes_ + bytes > limit) {
    refused_bytes_ += bytes;
    co_return false;
  }
  const auto found = list_aside_files(context_);
  if (!found) co_return std::unexpected(found.error());
  if (cut_ == 0) first_cut_ = cut_ = found->empty() ? 1 : found->back().cut + 1;
  files += found->size();
  for (const AsideFile& file : *found) bytes += file.size;
  for (const AsideFile& oldest : *found) {
    if (files <= max_aside_files && bytes <= limit) break;
    const auto removed = co_await evict(oldest.path);
    if (!removed) co_return std::unexpected(removed.error());
    --files;
    bytes -= oldest.size;
    deleted_bytes_ += oldest.size;
  }
  co_return true;
}

Task<Result<void>> SetAside::evict(std::string path) {
  if (trash_ != nullptr) {
    const std::string doomed = path + std::string(deleted_suffix);
    const std::int32_t renamed = co_await rename_file(context_.port, path, doomed);
    if (renamed == 0) {
      trash_->discard_temporary(doomed);
      co_return Result<void>();
    }
  }
  co_return co_await remove_file(context_.port, path);
}

Task<Result<bool>> SetAside::free_disk_space() {
  const auto names = names_in_folder(context_);
  if (!names) co_return std::unexpected(names.error());
  const std::string in_trash = std::string(aside_suffix).append(deleted_suffix);
  std::string path;
  for (const std::string& name : *names) {
    if (name.ends_with(in_trash)) path = context_.path(name);
  }
  if (path.empty()) {
    const auto found = list_aside_files(context_);
    if (!found) co_return std::unexpected(found.error());
    if (found->empty() || found->front().cut >= first_cut_) co_return false;
    path = found->front().path;
    freed_bytes_ += found->front().size;
  }
  const auto removed = co_await remove_file(context_.port, path);
  if (!removed) co_return std::unexpected(removed.error());
  // Some file systems give the space back only when the deletion is durable.
  const auto synced = co_await sync_directory(context_.port, context_.directory);
  if (!synced) co_return std::unexpected(synced.error());
  co_return true;
}

Task<Result<void>> SetAside::apply_limits() {
  const auto room = co_await make_room(0, 0);
  if (!room) co_return std::unexpected(room.error());
  co_return Result<void>();
}

// Damaged bytes after the last batch of a segment have the same first offset as the next segment.
std::string SetAside::free_path(const std::string& original) {
  for (;; ++cut_) {
    std::string path = context_.path(AsideName{original, cut_}.text());
    if (context_.port.file_size(path.c_str()) < 0) return path;
  }
}

Task<Result<void>> SetAside::keep(std::string from, std::string to, std::int64_t bytes) {
  const std::int32_t result = co_await rename_file(context_.port, from, to);
  if (result == -ENOENT) co_return Result<void>();  // retention has just removed it
  if (result < 0) co_return io_error(from, "rename to " + to, result);
  context_.newly_set_aside.insert(to.substr(to.rfind('/') + 1));
  ++kept_files_;
  kept_bytes_ += bytes;
  last_path_ = std::move(to);
  co_return co_await sync_directory(context_.port, context_.directory);
}

Task<Result<void>> SetAside::move_file(std::string name) {
  const std::string path = context_.path(name);
  const std::int64_t size = context_.port.file_size(path.c_str());
  if (size == 0 || size == -ENOENT) co_return Result<void>();
  if (size < 0) co_return io_error(path, "get the size", size);
  const auto room = co_await make_room(1, size);
  if (!room) co_return std::unexpected(room.error());
  if (!*room) co_return Result<void>();
  co_return co_await keep(path, free_path(name), size);
}

Task<Result<void>> SetAside::move_snapshot_before(core::SnapshotId successor) {
  const auto names = names_in_folder(context_);
  if (!names) co_return std::unexpected(names.error());
  std::string newest;
  for (const std::string& name : *names) {
    const auto id = parse_snapshot_file_name(name);
    if (id && id->end > Offset{0} && id->end < successor.end) newest = name;
  }
  if (newest.empty()) co_return Result<void>();
  co_return co_await move_file(newest);
}

Task<Result<void>> SetAside::copy_end(std::string name, std::int64_t position, Offset first, OnFullDisk on_full_disk) {
  const std::string source = context_.path(name);
  const std::int64_t size = context_.port.file_size(source.c_str());
  if (size < 0) co_return io_error(source, "get the size", size);
  if (size <= position) co_return Result<void>();
  const std::int64_t bytes = size - position;
  const auto room = co_await make_room(1, bytes);
  if (!room) co_return std::unexpected(room.error());
  if (!*room) co_return Result<void>();
  const std::string path = free_path(segment_file_name(first, log_suffix));
  const std::string temporary = path + std::string(temporary_suffix);
  const Unreadable unreadable = context_.options.accept_data_loss ? Unreadable::becomes_zeros : Unreadable::fails;
  std::int32_t result = co_await copy_range(context_.port, source, position, bytes, temporary, unreadable);
  while (means_full_disk(result) && on_full_disk == OnFullDisk::fail) {
    const auto freed = co_await free_disk_space();
    if (!freed) co_return std::unexpected(freed.error());
    if (!*freed) break;
    result = co_await copy_range(context_.port, source, position, bytes, temporary, unreadable);
  }
  if (result == 0) co_return co_await keep(temporary, path, bytes);
  disk_was_full_ = means_full_disk(result);
  if (disk_was_full_ && on_full_disk == OnFullDisk::go_on) co_return Result<void>();
  auto error = io_error(source, "set aside its last " + counted(bytes, "byte"), result);
  if (disk_was_full_)
    error.error().advice += ", or set hayward.set.aside.bytes=0 to erase everything that leaves the log";
  if (freed_bytes_ > 0) error.error().advice += ". " + erased_for_space(freed_bytes_);
  co_return error;
}

std::optional<std::string> SetAside::report() const {
  std::string line;
  const auto add = [&line](const std::string& sentence) { line += (line.empty() ? "" : ". ") + sentence; };
  if (kept_files_ > 0)
    add("The " + counted(kept_bytes_, "byte that left the log was", "bytes that left the log were") + " set aside in " +
        last_path_ + (kept_files_ > 1 ? " and in " + counted(kept_files_ - 1, "more file") : "") +
        ". If metadata is missing, see `hayward recover` (docs/operating/recovery.md)");
  const std::string limits = ", because of the limit of " + counted(max_aside_files, "file") +
                             " and hayward.set.aside.bytes=" + std::to_string(context_.options.set_aside_bytes);
  if (refused_bytes_ > 0)
    add(counted(refused_bytes_, "byte that left the log was", "bytes that left the log were") + " erased" + limits);
  if (deleted_bytes_ > 0)
    add(counted(deleted_bytes_, "byte that was set aside earlier was", "bytes that were set aside earlier were") +
        " erased" + limits);
  if (freed_bytes_ > 0) add(erased_for_space(freed_bytes_));
  if (disk_was_full_) add("The removed end of the log was not set aside, because the disk is full");
  if (line.empty()) return std::nullopt;
  return line;
}

}  // namespace hayward::log
