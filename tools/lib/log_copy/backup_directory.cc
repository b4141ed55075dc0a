// See backup_directory.h.
#include "tools/lib/log_copy/backup_directory.h"

#include <fcntl.h>

#include <algorithm>

#include "log/formats/flush_mark.h"
#include "log/io/batch_check.h"
#include "log/io/names.h"
#include "schemas/runtime/assert.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::recovery {

BackupDirectory::BackupDirectory(fs::path path, bool is_temporary)
    : path_(std::move(path)),
      lock_(lock_if_used(path_)),
      cluster_id_(cluster_of_backup(path_)),
      is_temporary_(is_temporary) {
  if (!cluster_id_ && fs::exists(path_)) {
    for (const auto& entry : fs::directory_iterator(path_)) {
      const std::string file = entry.path().filename();
      if (file != log::lock_name && file != "lost+found" && !file.starts_with(backup_properties_name))
        refuse("{}: expected a backup or an empty directory, found {} in it", path_.string(), file);
    }
  }
  try {
    copy_ = read_log(path_ / log::partition_directory_name);
  } catch (const Stop& stop) {
    refuse("{}. Make a new backup in another directory", stop.what());
  }
}

void BackupDirectory::prepare(const std::string& cluster_id) {
  HAYWARD_ASSERT(cluster_id_.value_or(cluster_id) == cluster_id, "a backup never changes its cluster");
  lock_for_writing(path_, lock_);
  write_whole(path_ / backup_properties_name, as_bytes(render_backup_properties(cluster_id)));
  if (fs::exists(copy_.folder)) remove_unfinished_write();
  is_prepared_ = true;
}

// A crash can leave half a batch, or batches without a sync.
void BackupDirectory::remove_unfinished_write() {
  const std::vector<Segment> files = list_segments(copy_.folder);
  if (copy_.segments.empty() && !files.empty() && files.back().base != copy_.end)
    refuse("{} is damaged: its segments end before its snapshot. Make a new backup in another directory",
           copy_.folder.string());
  std::erase_if(copy_.segments, [](const Segment& segment) { return segment.size == 0; });
  for (const Segment& file : files)
    if (file.base >= copy_.end) fs::remove(file.path);
  if (!copy_.segments.empty()) {
    Segment& last = copy_.segments.back();
    fs::resize_file(last.path, static_cast<std::uintmax_t>(last.size));
    sync_path(last.path);
    last = {last.path, last.base, last.size};
  }
  sync_path(copy_.folder);
  if (!copy_.segments.empty() && flushed_end(copy_.folder) < copy_.end) write_mark();
}

// The mark shows later whether the backup has lost its end, for example on its way to another machine.
void BackupDirectory::write_mark() const {
  if (is_temporary_) return;  // with an outdated mark, damage after it would pass for an unfinished write
  log::FlushMark mark;
  mark.end = copy_.end;
  mark.epoch = copy_.epoch;
  mark.batch_crc = copy_.last_crc.value_or(0);
  mark.segment_base = copy_.segments.empty() ? copy_.end : copy_.segments.back().base;
  mark.position = copy_.segments.empty() ? 0 : copy_.segments.back().size;
  Buffer slots(log::flush_mark_file_bytes);
  std::ranges::copy(log::encode_flush_mark(mark), slots.begin());
  write_whole(copy_.folder / log::flush_mark_name, slots);
}

void BackupDirectory::append(Bytes batches, const BatchHeader& last, std::int64_t segment_bytes) {
  HAYWARD_ASSERT(is_prepared_, "no unfinished write is in the way");
  HAYWARD_ASSERT(last.base_offset >= copy_.end && last.epoch >= copy_.epoch, "a backup only grows");
  if (copy_.segments.empty()) {
    make_directories(copy_.folder);
    write_mark();  // without it, an unfinished first write would look like damage
  }
  if (copy_.segments.empty() || copy_.segments.back().size >= segment_bytes)
    copy_.segments.push_back({copy_.folder / log::segment_file_name(copy_.end, log::log_suffix), copy_.end, 0});
  Segment& segment = copy_.segments.back();
  File file(segment.path, O_WRONLY | O_CREAT | O_APPEND);
  file.write(batches);
  segment.size += std::ssize(batches);
  copy_.end = log::end_of(last);
  copy_.epoch = last.epoch;
  copy_.last_crc = last.crc;
  if (is_temporary_) return;
  file.sync();
  if (segment.size == std::ssize(batches)) sync_path(copy_.folder);  // the file is new
  write_mark();
}

void BackupDirectory::drop_before(core::SnapshotId id) {
  HAYWARD_ASSERT(id.end > copy_.snapshot_end() && id.end <= copy_.end, "the snapshot is newer, and leaves no gap");
  copy_.snapshot = id;
  while (copy_.segments.size() > 1 && copy_.segments[1].base <= id.end) {
    fs::remove(copy_.segments.front().path);
    sync_path(copy_.folder);  // or a power failure could leave a gap
    copy_.segments.erase(copy_.segments.begin());
  }
  HAYWARD_ASSERT(!copy_.segments.empty() && copy_.segments.front().base <= id.end, "the segments continue it");
  for (const auto& entry : fs::directory_iterator(copy_.folder))
    if (const auto other = log::parse_snapshot_file_name(entry.path().filename().string()); other && other < id)
      fs::remove(entry.path());
}

void BackupDirectory::use_stage() {
  HAYWARD_ASSERT(is_prepared_, "the old log is kept with its cluster id");
  finish_stage(path_, backup_properties_name, path_);
  copy_ = read_log(copy_.folder);
}

}  // namespace hayward::tools::recovery
