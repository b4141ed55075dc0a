// Recovery from damage below the end of the newest snapshot. The snapshot contains the damaged records, so the log can
// begin at the end of the snapshot. The batches after the snapshot are copied into a new segment.
#include <algorithm>
#include <iterator>
#include <utility>

#include "log/io/copy_range.h"
#include "log/io/files.h"
#include "log/recovery/recovery.h"

namespace hayward::log {

// If the first scan has found damage below the end of the newest snapshot, scans the log again from the end of the
// snapshot. If intact batches follow the snapshot, the result of this second scan replaces the first result.
Task<Result<void>> Recovery::scan_after_snapshot() {
  if (!scan_.fault || out_.snapshots.empty()) co_return Result<void>();
  const Offset start = out_.snapshots.back().id.end;
  std::vector<Offset> bases = segment_bases();
  const auto behind = std::ranges::upper_bound(bases, start);
  if (scan_.end >= start || behind == bases.begin()) co_return Result<void>();
  const Offset file = *std::prev(behind);  // the segment that contains the end of the snapshot
  bases.erase(bases.begin(), behind);
  bases.insert(bases.begin(), start);
  // The damaged batch is below the end of the snapshot, whatever offset it claims.
  const bool is_damaged = scan_.segments.back().base == file;
  SegmentScanner scanner(context_, std::move(bases), mark_, epochs_in_file_,
                         SegmentScanner::FirstFile{file, is_damaged ? scan_.fault->position + 1 : 0});
  auto scanned = co_await scanner.run();
  if (!scanned) co_return std::unexpected(scanned.error());
  if (scanned->end <= start) co_return Result<void>();
  out_.notes.push_back(scan_.fault->path + ": " + scan_.fault->to_text() +
                       ". The newest snapshot contains these records, so no data is lost, and the log now begins at " +
                       "offset " + std::to_string(start.value) + ". Check the disk");
  scan_ = std::move(*scanned);
  cut_file_ = file;
  co_return Result<void>();
}

// Makes the new first segment, and then removes the older segments. If a crash interrupts this, the next recovery does
// the rest.
Task<Result<void>> Recovery::cut_log_at_snapshot() {
  if (!cut_file_) co_return Result<void>();
  const Segment& first = scan_.segments.front();
  if (*cut_file_ != first.base) {
    const std::string old_path = context_.path(segment_file_name(*cut_file_, log_suffix));
    const std::string path = context_.path(first.file_name());
    const std::string temporary = path + std::string(temporary_suffix);
    std::int32_t result =
        co_await copy_range(context_.port, old_path, scan_.first_position, first.size, temporary, Unreadable::fails);
    if (result >= 0) result = co_await rename_file(context_.port, temporary, path);
    if (result < 0) co_return io_error(path, "copy the intact part of " + old_path, result);
    if (auto synced = co_await sync_directory(context_.port, context_.directory); !synced) co_return synced;
  }
  // Remove the newest of the old segments first. It overlaps with the new segment: if a crash left only these two
  // segments, the next recovery could report lost data.
  const std::vector<Offset> bases = segment_bases();
  for (auto base = bases.rbegin(); base != bases.rend(); ++base) {
    if (*base >= first.base) continue;
    if (auto removed = co_await remove_segment(*base); !removed) co_return removed;
  }
  co_return Result<void>();
}

}  // namespace hayward::log
