// The second half of recovery: repairs on disk, after all checks have passed. Recovery can start again after a crash
// between any two repairs.
#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "engine/base/text.h"
#include "log/formats/epoch_checkpoint.h"
#include "log/formats/lost_data.h"
#include "log/formats/quorum_state.h"
#include "log/io/files.h"
#include "log/recovery/recovery.h"

namespace hayward::log {

// Writes a flush mark for the last intact batch of the log. All data up to this batch must already be synced.
Task<Result<void>> Recovery::write_flush_mark() {
  const std::string path = context_.path(flush_mark_name);
  if (is_mark_unreadable_) {
    if (auto removed = co_await remove_file(context_.port, path); !removed) co_return removed;
  }
  std::int32_t fd = co_await open_file(context_.port, path, O_RDWR | O_CREAT);
  if (fd == -EACCES) {
    // A trial as root leaves this file behind, and Java's controller never notices. A copy belongs to this user.
    auto content = co_await read_file(context_.port, path);
    if (content && *content) {
      const auto replaced =
          co_await replace_file(context_.port, context_.directory, std::string(flush_mark_name), std::move(**content));
      if (!replaced) co_return replaced;
      fd = co_await open_file(context_.port, path, O_RDWR);
    }
  }
  if (fd < 0) co_return io_error(path, "open", fd);
  out_.mark_file = context_.adopt(fd);
  out_.mark = restart_at_snapshot_ ? FlushMark() : scan_.last;
  out_.mark.sequence = mark_ ? mark_->sequence + 1 : 1;
  const FlushMarkSlot slot = encode_flush_mark(out_.mark);
  const std::int32_t result = co_await context_.write_durably(fd, slot, flush_mark_offset(out_.mark.sequence));
  if (result < 0) co_return io_error(path, "write and sync", result);
  co_return Result<void>();
}

Task<Result<void>> Recovery::remove_segment(Offset base) {
  const auto moved = co_await aside_.move_file(segment_file_name(base, log_suffix));
  if (!moved) co_return moved;
  for (const std::string_view suffix : {log_suffix, index_suffix, time_index_suffix, producer_snapshot_suffix}) {
    const auto removed = co_await remove_file(context_.port, context_.path(segment_file_name(base, suffix)));
    if (!removed) co_return removed;
  }
  co_return co_await sync_directory(context_.port, context_.directory);
}

// Removes segments from the last one backwards, so that a crash leaves no gap.
Task<Result<void>> Recovery::truncate_after_damage() {
  if (!scan_.fault) co_return Result<void>();
  for (auto base = scan_.later_segments.rbegin(); base != scan_.later_segments.rend(); ++base) {
    const auto removed = co_await remove_segment(*base);
    if (!removed) co_return removed;
  }
  const std::size_t count = scan_.segments.size();
  if (count > 1 && scan_.segments[count - 1].base != scan_.segments[count - 2].end) {
    const auto removed = co_await remove_segment(scan_.segments.back().base);
    if (!removed) co_return removed;
    scan_.segments.pop_back();
    co_return Result<void>();
  }
  // A full disk is a usual reason for an incomplete write, so the copy of such a write must not prevent the start.
  const auto on_full_disk = out_.refetch_to > scan_.end ? SetAside::OnFullDisk::fail : SetAside::OnFullDisk::go_on;
  const Segment& last = scan_.segments.back();
  const auto copied = co_await aside_.copy_end(last.file_name(), last.size, last.end, on_full_disk);
  if (!copied) co_return copied;
  const std::int32_t fd = co_await open_file(context_.port, scan_.fault->path, O_RDWR);
  if (fd < 0) co_return io_error(scan_.fault->path, "open", fd);
  std::int32_t result =
      co_await truncate_file(context_.port, fd, static_cast<std::uint64_t>(scan_.segments.back().size));
  if (result == 0) result = co_await sync_file(context_.port, fd);
  co_await close_file(context_.port, fd);
  if (result < 0) co_return io_error(scan_.fault->path, "truncate and sync", result);
  co_return Result<void>();
}

Task<Result<void>> Recovery::restart_at_snapshot() {
  if (restart_at_snapshot_) {
    const auto moved = co_await aside_.move_snapshot_before(out_.snapshots.back().id);
    if (!moved) co_return moved;
  }
  while (restart_at_snapshot_ && !scan_.segments.empty()) {
    const auto removed = co_await remove_segment(scan_.segments.back().base);
    if (!removed) co_return removed;
    scan_.segments.pop_back();
  }
  if (!scan_.segments.empty()) co_return Result<void>();
  scan_.epochs.clear();
  const Offset base = out_.snapshots.empty() ? Offset{0} : out_.snapshots.back().id.end;
  auto created = co_await create_segment(context_, base);
  if (!created) co_return std::unexpected(created.error());
  scan_.segments.push_back(std::move(*created));
  co_return Result<void>();
}

// Syncs all segments, because the process that wrote them may have ended before its sync.
Task<Result<void>> Recovery::sync_segments() {
  for (const Segment& segment : scan_.segments) {
    const std::string path = context_.path(segment.file_name());
    const std::int32_t fd = co_await open_file(context_.port, path, O_RDWR);
    if (fd < 0) co_return io_error(path, "open", fd);
    const std::int32_t result = co_await sync_file(context_.port, fd);
    co_await close_file(context_.port, fd);
    if (result < 0) co_return io_error(path, "sync", result);
  }
  co_return Result<void>();
}

Task<Result<void>> Recovery::repair_indexes() {
  for (Segment& segment : scan_.segments) {
    segment.index.finish();
    if (&segment == &scan_.segments.back()) break;
    if (auto r = co_await repair_index_file(segment.file_name(index_suffix), encode_index(segment.index.index())); !r)
      co_return r;
    if (auto r = co_await repair_index_file(segment.file_name(time_index_suffix),
                                            encode_time_index(segment.index.time_index()));
        !r)
      co_return r;
  }
  out_.segments.all = std::move(scan_.segments);
  out_.segments.log_start = out_.segments.all.front().base;
  Segment& active = out_.segments.active();
  if (const auto opened = co_await open_segment(context_, active); !opened) co_return opened;
  const std::int32_t result = co_await write_index_entries(context_, active);
  if (result < 0) co_return io_error(context_.path(active.file_name(index_suffix)), "write", result);
  co_return Result<void>();
}

// Writes the index file only if its content is wrong.
Task<Result<void>> Recovery::repair_index_file(std::string name, Buffer content) {
  const std::string path = context_.path(name);
  const std::int64_t size = context_.port.file_size(path.c_str());
  if (size == static_cast<std::int64_t>(content.size())) {
    const auto found = co_await read_file(context_.port, path, size);
    if (found && *found && **found == content) co_return Result<void>();
  }
  const std::int32_t fd = co_await open_file(context_.port, path, O_WRONLY | O_CREAT | O_TRUNC);
  if (fd < 0) co_return io_error(path, "create", fd);
  const std::int32_t result = co_await write_fully(context_.port, fd, content, 0, false);
  co_await close_file(context_.port, fd);
  if (result < 0) co_return io_error(path, "write", result);
  co_return Result<void>();
}

Task<Result<void>> Recovery::remove_temporary_files() {
  constexpr std::array<std::string_view, 4> suffixes{temporary_suffix, part_suffix, deleted_suffix, ".cleaned"};
  for (auto at = names_.begin(); at != names_.end();) {
    const bool is_temporary = std::ranges::any_of(suffixes, [&](std::string_view end) { return at->ends_with(end); });
    if (is_temporary) {
      if (const auto removed = co_await remove_file(context_.port, context_.path(*at)); !removed) co_return removed;
      at = names_.erase(at);
    } else {
      ++at;
    }
  }
  co_return Result<void>();
}

bool Recovery::is_leftover(const std::string& name) const {
  const Segments& kept = out_.segments;
  if (const auto id = parse_snapshot_file_name(name)) return id->end < kept.log_start;
  if (const auto base = parse_segment_file_name(name, producer_snapshot_suffix))
    return *base < kept.log_start || *base > kept.flushed_end();
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) {
    const auto base = parse_segment_file_name(name, suffix);
    if (base) return std::none_of(kept.all.begin(), kept.all.end(), [&](const Segment& s) { return s.base == *base; });
  }
  return false;
}

Task<Result<void>> Recovery::remove_leftovers() {
  for (const std::string& name : names_) {
    if (!is_leftover(name)) continue;
    if (const auto removed = co_await remove_file(context_.port, context_.path(name)); !removed) co_return removed;
  }
  std::erase_if(out_.snapshots, [this](const Snapshot& s) { return s.id.end < out_.segments.log_start; });
  for (const Snapshot& snapshot : damaged_snapshots_) {
    const std::string path = context_.path(snapshot_file_name(snapshot.id));
    const std::string renamed = path + std::string(damaged_suffix);
    const std::int32_t result = co_await rename_file(context_.port, path, renamed);
    if (result < 0) co_return io_error(path, "rename to " + renamed, result);
    out_.notes.push_back(path + ": this snapshot is damaged and was renamed to " + renamed +
                         ". No metadata is lost, because it is also in the log and in older snapshots. Check the disk");
  }
  if (auto limited = co_await aside_.apply_limits(); !limited) co_return limited;
  co_return co_await sync_directory(context_.port, context_.directory);
}

Task<Result<void>> Recovery::write_lost_data_file() {
  if (accepted_loss_end_ <= out_.refetch_to) co_return Result<void>();
  out_.refetch_to = accepted_loss_end_;
  co_return co_await replace_file(context_.port, context_.directory, std::string(lost_data_name),
                                  to_buffer(render_lost_data(out_.refetch_to)));
}

// Removes the file lost-data if the log contains the lost data again.
Task<Result<void>> Recovery::remove_lost_data_file() {
  if (out_.refetch_to > out_.segments.flushed_end()) {
    out_.notes.push_back(
        context_.path(lost_data_name) + ": this node has lost records below offset " +
        std::to_string(out_.refetch_to.value) +
        ". If it is the only voter, they do not come back by themselves: stop it, and use `hayward "
        "recover` with a broker's copy (docs/operating/recovery.md). Otherwise it does not vote until it has "
        "fetched these records from the leader");
    co_return Result<void>();
  }
  if (out_.refetch_to == Offset{0}) co_return Result<void>();
  out_.refetch_to = Offset{0};
  const auto removed = co_await remove_file(context_.port, context_.path(lost_data_name));
  if (!removed) co_return removed;
  co_return co_await sync_directory(context_.port, context_.directory);
}

Task<Result<void>> Recovery::repair_small_files() {
  out_.epochs = scan_.epochs;
  if (!epochs_file_valid_ || epochs_in_file_ != out_.epochs) {
    const auto replaced = co_await replace_file(context_.port, context_.directory, std::string(epoch_checkpoint_name),
                                                to_buffer(render_epoch_checkpoint(out_.epochs)));
    if (!replaced) co_return replaced;
  }
  if (has_partition_metadata_) co_return Result<void>();
  co_return co_await replace_file(context_.port, context_.directory, std::string(partition_metadata_name),
                                  to_buffer(render_partition_metadata(metadata_topic_id)));
}

// Makes quorum-state and its copy equal: writes each file again if it differs from the combined state. So the next
// start needs only one of the two files.
Task<Result<void>> Recovery::repair_quorum_state() {
  if (!out_.quorum_state) co_return Result<void>();
  if (quorum_states_[0] != out_.quorum_state) {
    const auto replaced = co_await replace_file(context_.port, context_.directory, std::string(quorum_state_name),
                                                to_buffer(render_quorum_state(*out_.quorum_state)));
    if (!replaced) co_return replaced;
  }
  if (quorum_states_[1] == out_.quorum_state) co_return Result<void>();
  co_return co_await replace_file(context_.port, context_.directory, std::string(quorum_state_copy_name),
                                  to_buffer(render_quorum_state_copy(*out_.quorum_state)));
}

}  // namespace hayward::log
