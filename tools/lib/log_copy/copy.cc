// See copy.h.
#include "tools/lib/log_copy/copy.h"

#include <algorithm>
#include <cstring>
#include <set>

#include "engine/base/properties.h"
#include "engine/base/text.h"
#include "engine/core/raft/state/control_records.h"
#include "log/formats/aside_name.h"
#include "log/formats/flush_mark.h"
#include "log/formats/quorum_state.h"
#include "log/io/batch_check.h"
#include "log/io/names.h"
#include "log/recovery/batch_epoch.h"
#include "schemas/batch/batch_reader.h"
#include "schemas/batch/control.h"
#include "schemas/batch/crc32c.h"
#include "schemas/records/frame.h"
#include "tools/lib/base/file_bytes.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/read_file.h"

namespace hayward::tools::recovery {
namespace {

constexpr const char* id_checksum_key = "cluster.id.crc32c";

std::optional<BatchHeader> intact_batch_at(FileBytes& file, std::int64_t position) {
  const auto header = parse_batch_header(file.at(position, batch_format::records_at));
  if (!header || std::cmp_greater(header->size(), file.size() - position)) return std::nullopt;
  if (header->last_offset().value > INT64_MAX / 2 || !check_batch(file.at(position, header->size())))
    return std::nullopt;
  return *header;
}

// Returns the size of the intact batches. With `may_be_torn`, other bytes may follow them, but no intact batch.
std::int64_t visit_batches(const fs::path& path, bool may_be_torn, const BatchVisitor& visit,
                           Offset until = Offset{INT64_MAX}) {
  auto file = FileBytes::open(path);
  if (!file) refuse("{}: cannot open: {}", path.string(), std::strerror(file.error()));
  std::int64_t position = 0;
  while (const auto header = intact_batch_at(*file, position)) {
    visit(*header, file->at(position, header->size()));
    position += static_cast<std::int64_t>(header->size());
    show_progress("reading the bytes of", path, position, file->size());
    if (log::end_of(*header) >= until) return position;
  }
  bool damaged = position < file->size() && !may_be_torn;
  for (std::int64_t later = position + 1; later < file->size() && !damaged && file->error() == 0; ++later)
    damaged = intact_batch_at(*file, later).has_value();
  if (file->error() != 0) refuse("{}: cannot read: {}", path.string(), std::strerror(file->error()));
  if (damaged) refuse("{} is damaged: expected an intact batch at byte {}, found none", path.string(), position);
  return position;
}

std::optional<log::FlushMark> flush_mark_of(const fs::path& folder) {
  return log::decode_flush_mark(as_bytes(read_file(folder / log::flush_mark_name).value_or("")));
}

void read_segments(Copy& copy, const std::optional<log::FlushMark>& mark) {
  if (!copy.segments.empty()) copy.end = std::min(copy.segments.front().base, copy.snapshot_end());
  for (Segment& segment : copy.segments) {
    if (segment.base != copy.end)
      refuse("{} is damaged: expected a segment or snapshot with the offsets from {} on, found {}",
             copy.folder.string(), copy.end.value, segment.path.filename().string());
    const auto add_batch = [&](const BatchHeader& header, Bytes) {
      if (header.base_offset != copy.end || header.epoch < copy.epoch)
        refuse("{} is damaged: expected offset {} in epoch {} or later, found offset {} in epoch {}",
               segment.path.string(), copy.end.value, copy.epoch.value, header.base_offset.value, header.epoch.value);
      if (const auto epoch = log::check_epoch(header, copy.last_crc ? copy.epoch : header.epoch, mark); !epoch.valid)
        refuse("{} is damaged: expected epoch {} at offset {}, found {}", segment.path.string(), epoch.expected.value,
               header.base_offset.value, header.epoch.value);
      if (header.epoch > copy.epoch) copy.epochs.push_back({header.epoch, header.base_offset});
      copy.end = log::end_of(header);
      copy.epoch = header.epoch;
      copy.time_ms = header.max_timestamp_ms;
      copy.last_crc = header.crc;
    };
    const auto size = visit_batches(segment.path, &segment == &copy.segments.back(), add_batch, segment.until);
    copy.torn = size < segment.size;
    segment.size = size;
  }
}

void read_files(Copy& copy, const std::optional<log::FlushMark>& mark) {
  read_segments(copy, mark);
  if (copy.snapshot) {
    const core::SnapshotId id = *copy.snapshot;
    const std::int64_t time_ms = check_snapshot_file(copy.path_of(id));
    if (id.end > copy.end || id.epoch > copy.epoch) {  // a snapshot from the leader has replaced the segments
      copy.segments.clear();
      copy.epochs.clear();
      copy.last_crc.reset();
      copy.end = id.end;
      copy.epoch = id.epoch;
      copy.time_ms = time_ms;
    }
  }
}

// No checksum covers the epoch of a batch. But one wrong epoch is no break, because the next batch goes back to the
// right one: directly, if the epoch was too low, and after the first batch of a leader, if it was too high.
std::optional<Offset> find_break(const fs::path& folder) {
  std::optional<BatchHeader> previous;
  std::optional<Offset> found;
  bool is_damage = false;
  const auto visit = [&](const BatchHeader& header, Bytes) {
    if (previous && !log::check_epoch(header, previous->epoch, std::nullopt).valid) {
      is_damage = is_damage || header.epoch > previous->epoch || header.epoch < Epoch{1} || previous->is_control();
      if (!found) found = header.base_offset;
    }
    is_damage = is_damage || (previous && header.base_offset != log::end_of(*previous));
    previous = header;
  };
  for (const Segment& segment : list_segments(folder)) visit_batches(segment.path, true, visit);
  return is_damage ? std::nullopt : found;
}

// Reads the segments only up to `end`.
void read_files_until(Copy& copy, Offset end, const std::optional<log::FlushMark>& mark) {
  std::erase_if(copy.segments, [&](const Segment& segment) { return segment.base >= end; });
  if (!copy.segments.empty()) copy.segments.back().until = end;
  read_files(copy, mark);
  copy.torn = false;
}

Copy read_log_up_to_break(const fs::path& folder) {
  try {
    return read_log(folder);
  } catch (const Stop&) {
    const auto end = fs::exists(folder / log::flush_mark_name) ? std::nullopt : find_break(folder);
    if (!end) throw;
    Copy copy;
    copy.folder = folder;
    for (const auto& entry : fs::directory_iterator(folder)) {
      const auto id = log::parse_snapshot_file_name(entry.path().filename().string());
      if (id && id->end <= *end) copy.snapshot = std::max(copy.snapshot, id);
    }
    copy.segments = list_segments(folder);
    if (copy.segments.empty() || copy.segments.front().base >= *end) throw;
    read_files_until(copy, *end, std::nullopt);
    copy.has_break = true;
    return copy;
  }
}

// The end of a batch or of a snapshot. Copies with the same history have the same batches.
struct Landmark {
  Offset end;
  Epoch epoch;
  std::optional<std::uint32_t> crc;
};

std::vector<Landmark> landmarks_of(const Copy& copy) {
  std::vector<Landmark> marks;
  if (copy.snapshot && copy.snapshot->end > Offset{0} &&
      (copy.segments.empty() || copy.segments.front().base == copy.snapshot->end))
    marks.push_back({copy.snapshot->end, copy.snapshot->epoch, std::nullopt});
  visit_segments(copy, [&](const BatchHeader& header, Bytes) {
    marks.push_back({log::end_of(header), header.epoch, header.crc});
  });
  return marks;
}

// An epoch has one leader, so two logs of one quorum cannot both have records of it after they have parted.
bool share_an_epoch_after(Offset offset, const std::vector<Landmark>& first, const std::vector<Landmark>& second) {
  std::set<Epoch> epochs;
  for (const Landmark& mark : first)
    if (mark.end > offset) epochs.insert(mark.epoch);
  return std::ranges::any_of(second,
                             [&](const Landmark& mark) { return mark.end > offset && epochs.contains(mark.epoch); });
}

bool begins_transaction(const BatchRecord& record) {
  const auto frame = records::parse_frame(record.value.value_or(Bytes{}));
  return frame && frame->type == records::RecordType::begin_transaction;
}

// Puts a log together as it was before a cut (log/store/set_aside.h). The files of that cut are its end. The records
// before them are in the files of later cuts, which went further back, or are still in the log.
//
// Sets only the folder, the snapshot and the segments. Their content is not checked.
Copy files_before_cut(const fs::path& folder, std::int64_t cut) {
  constexpr std::int64_t present_log = INT64_MAX;
  std::map<std::int64_t, std::map<std::string, fs::path>> cuts;
  for (const auto& entry : fs::directory_iterator(folder)) {
    const std::string name = entry.path().filename().string();
    const auto aside = log::parse_aside_name(name).value_or(log::AsideName{name, present_log});
    if (aside.cut >= cut) cuts[aside.cut][aside.original] = entry.path();
  }
  Copy copy;
  copy.folder = folder;
  Offset start{INT64_MAX};  // of the records found so far; from here on, later files belong to another history
  for (const auto& [number, files] : cuts) {
    if (copy.snapshot && (start <= copy.snapshot->end || number == present_log)) break;
    const Offset until = start;
    for (const auto& [name, path] : files) {
      if (const auto base = log::parse_segment_file_name(name, log::log_suffix); base && *base < until) {
        copy.segments.push_back({path, *base, static_cast<std::int64_t>(fs::file_size(path)), until});
        start = std::min(start, *base);
      } else if (const auto id = log::parse_snapshot_file_name(name); id && id->end <= until && id > copy.snapshot) {
        copy.snapshot = id;
        copy.renamed_snapshots[*id] = path;
      }
    }
  }
  std::ranges::sort(copy.segments, {}, &Segment::base);
  return copy;
}

}  // namespace

fs::path Copy::path_of(core::SnapshotId id) const {
  const auto renamed = renamed_snapshots.find(id);
  return renamed != renamed_snapshots.end() ? renamed->second : folder / log::snapshot_file_name(id);
}

// The checksum comes before the id, so that a file that was cut off within the id still has it.
std::string render_backup_properties(const std::string& cluster_id) {
  return fmt::format("version=1\n{}={}\ncluster.id={}\n", id_checksum_key, crc32c(as_bytes(cluster_id)),
                     escape_property_value(cluster_id));
}

std::optional<std::string> cluster_of_backup(const fs::path& directory) {
  const fs::path path = directory / backup_properties_name;
  const auto text = read_whole(path);
  if (!text) return std::nullopt;
  auto properties = parse_properties(*text).value_or(Properties{});
  // Only the end of its line shows that an empty id was not cut off.
  const bool has_id = properties.contains("cluster.id") && (!properties["cluster.id"].empty() || text->ends_with('\n'));
  if (properties["version"] != "1" || !has_id)
    refuse("{}: expected version=1 and a cluster.id, found other content", path.string());
  const auto checksum = properties.find(id_checksum_key);  // backups up to 0.4.0 have none
  if (checksum != properties.end() &&
      trim(checksum->second) != std::to_string(crc32c(as_bytes(properties["cluster.id"]))))
    refuse("{} is damaged: expected a cluster.id that fits its checksum, found another", path.string());
  return properties["cluster.id"];
}

std::vector<Segment> list_segments(const fs::path& folder) {
  std::vector<Segment> segments;
  for (const auto& entry : fs::directory_iterator(folder))
    if (const auto base = log::parse_segment_file_name(entry.path().filename().string(), log::log_suffix))
      segments.push_back({entry.path(), *base, static_cast<std::int64_t>(entry.file_size())});
  std::ranges::sort(segments, {}, &Segment::base);
  return segments;
}

std::int64_t check_snapshot_file(const fs::path& path) {
  std::optional<std::int64_t> time_ms;
  bool complete = false;
  visit_batches(path, false, [&](const BatchHeader& header, Bytes bytes) {
    complete = false;
    const auto record = RecordIterator(header, bytes).next();
    if (!header.is_control() || !record) return;
    Arena arena;
    const auto control = decode_control(*record, arena);
    if (!control) return;
    if (const auto* first = std::get_if<records::SnapshotHeaderRecord>(&*control))
      time_ms = first->last_contained_log_timestamp;
    complete = std::holds_alternative<records::SnapshotFooterRecord>(*control);
  });
  if (!time_ms || !complete) refuse("{} is damaged: expected a whole snapshot, found only a part", path.string());
  return *time_ms;
}

void check_segment_file(const fs::path& path, Offset base, Offset end) {
  Copy copy;
  copy.folder = path.parent_path();
  copy.snapshot = core::SnapshotId{base, Epoch{0}};
  copy.segments = {{path, base}};
  read_segments(copy, std::nullopt);
  if (copy.end != end)
    refuse("{} is damaged: expected the end at offset {}, found {}", path.string(), end.value, copy.end.value);
}

Copy read_log(const fs::path& folder) {
  Copy copy;
  copy.folder = folder;
  if (!fs::exists(folder)) return copy;
  const auto mark = flush_mark_of(folder);
  for (const auto& entry : fs::directory_iterator(folder))
    copy.snapshot = std::max(copy.snapshot, log::parse_snapshot_file_name(entry.path().filename().string()));
  copy.segments = list_segments(folder);
  const bool is_marked_backup = mark && fs::exists(folder.parent_path() / backup_properties_name);
  const Copy unread = copy;
  try {
    read_files(copy, mark);
  } catch (const Stop&) {
    // A power cut can keep later sectors of the last write, and lose earlier ones. See backup_directory.h.
    if (!is_marked_backup) throw;
    copy = unread;
    read_files_until(copy, mark->end, mark);
  }
  // A mark of an earlier epoch says nothing: Java's controller may have used the directory since.
  if (mark && (mark->epoch >= copy.epoch || is_marked_backup)) {
    if (mark->end > copy.end)
      refuse("{} is damaged: expected records up to offset {}, which were flushed, found the end at {}",
             folder.string(), mark->end.value, copy.end.value);
    copy.torn = false;
  }
  return copy;
}

std::pair<Epoch, Offset> reach_of_damaged_log(const fs::path& folder) {
  std::pair reach(Epoch{0}, Offset{0});
  for (const auto& entry : fs::directory_iterator(folder))
    if (const auto id = log::parse_snapshot_file_name(entry.path().filename().string()))
      reach = std::max(reach, std::pair(id->epoch, id->end));
  for (const Segment& segment : list_segments(folder)) {
    auto file = FileBytes::open(segment.path);
    std::optional<BatchHeader> previous;
    for (std::int64_t position = 0; file && file->error() == 0 && position < file->size();) {
      const auto header = intact_batch_at(*file, position);
      // No checksum covers the offset and the epoch of a batch, so the one before it must agree.
      if (header && previous && previous->epoch == header->epoch && log::end_of(*previous) == header->base_offset)
        reach = std::max(reach, std::pair(header->epoch, log::end_of(*header)));
      position += header ? static_cast<std::int64_t>(header->size()) : 1;
      previous = header;
    }
  }
  return reach;
}

Copy read_copy(const fs::path& path, AtBreak at_break) {
  fs::path directory = fs::weakly_canonical(path);
  const auto aside =
      fs::is_regular_file(directory) ? log::parse_aside_name(directory.filename().string()) : std::nullopt;
  if (aside) directory = directory.parent_path();
  if (directory.filename() == log::partition_directory_name) directory = directory.parent_path();
  if (directory.filename() == stage_name) refuse("{}: expected a whole copy, found an unfinished one", path.string());
  const auto meta =
      read_meta(directory.filename() == log::combined_directory_name ? directory.parent_path() : directory);
  const auto cluster_id = meta ? meta->cluster_id : cluster_of_backup(directory);
  if (!cluster_id)
    refuse("{}: expected a backup, or meta.properties with a cluster id, found neither", directory.string());
  const fs::path folder = directory / log::partition_directory_name;
  const auto read = at_break == AtBreak::end ? read_log_up_to_break : read_log;
  Copy copy = aside ? files_before_cut(folder, aside->cut) : read(folder);
  if (aside) read_files(copy, std::nullopt);
  if (copy.end == Offset{0}) refuse("{}: expected a metadata log, found no records", copy.folder.string());
  copy.cluster_id = *cluster_id;
  if (meta) copy.node = meta->node_id.value_or(no_node);
  return copy;
}

void visit_snapshot(const Copy& copy, const BatchVisitor& visit) {
  if (copy.snapshot) visit_batches(copy.path_of(*copy.snapshot), false, visit);
}

void visit_segments(const Copy& copy, const BatchVisitor& visit) {
  for (const Segment& segment : copy.segments) {
    const auto visit_known = [&](const BatchHeader& header, Bytes bytes) {
      if (header.base_offset < copy.end) visit(header, bytes);
    };
    const auto size = visit_batches(segment.path, true, visit_known, segment.until);
    if (size < segment.size) refuse("{} has changed while it was read", segment.path.string());
  }
}

Copy from_the_start(Copy copy) {
  if (copy.segments.empty()) return copy;
  const Offset start = copy.segments.front().base;
  if (start <= Offset{1}) copy.snapshot.reset();  // the first record of a log is no metadata
  for (const auto& entry : std::filesystem::directory_iterator(copy.folder)) {
    const auto id = log::parse_snapshot_file_name(entry.path().filename().string());
    if (id && id->end >= start && id < copy.snapshot) copy.snapshot = id;
  }
  for (const auto& [id, path] : copy.renamed_snapshots)
    if (id.end >= start && id < copy.snapshot) copy.snapshot = id;
  return copy;
}

Epoch heard_epoch(const fs::path& folder) {
  Epoch epoch{0};
  for (const auto file : {log::quorum_state_name, log::quorum_state_copy_name})
    if (const auto state = log::parse_quorum_state(read_file(folder / file).value_or(""), folder / file))
      epoch = std::max(epoch, state->epoch);
  return epoch;
}

Offset flushed_end(const fs::path& folder) { return flush_mark_of(folder).value_or(log::FlushMark{}).end; }

void refuse_histories(const Copy& newest, const Copy& other, Offset at, std::string_view advice) {
  refuse(
      "expected one history, found different histories at offset {}: {} ends at offset {} in epoch {}, and {} at "
      "offset {} in epoch {}. {}Keep the one that the brokers have, and leave the other out (--ignore-own-log, if it "
      "is this node's). If the brokers differ, see "
      "docs/operating/recovery.md#if-brokers-have-followed-the-wrong-controllers",
      at.value, newest.folder.string(), newest.end.value, newest.epoch.value, other.folder.string(), other.end.value,
      other.epoch.value, advice);
}

// Backups and snapshots have only committed records. And a leader that cannot commit resigns, by default after 3 s.
bool shows_commit(const Fork& fork, std::int64_t fetch_timeout_ms) {
  const auto longest_uncommitted_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(10'000, 2 * fetch_timeout_ms));
  if (fork.copy->is_backup() || fork.copy->snapshot_end() > fork.at) return true;
  // A clock that is set back must not hide how long a leader has led, so this adds up the pauses between its batches.
  std::optional<BatchHeader> before;
  std::uint64_t led_ms = 0;
  bool has_led_on = false;
  visit_segments(*fork.copy, [&](const BatchHeader& header, Bytes) {
    if (header.base_offset < fork.at) return;
    if (!before || before->epoch != header.epoch) led_ms = 0;
    else if (header.max_timestamp_ms > before->max_timestamp_ms)  // a signed difference could overflow
      led_ms +=
          static_cast<std::uint64_t>(header.max_timestamp_ms) - static_cast<std::uint64_t>(before->max_timestamp_ms);
    has_led_on = has_led_on || led_ms > longest_uncommitted_ms;
    before = header;
  });
  return has_led_on;
}

Comparison compare_histories(const Copy& newest, const std::vector<Copy>& copies) {
  const std::vector<Landmark> known = landmarks_of(newest);
  if (known.empty()) refuse("{}: expected a metadata log, found no records", newest.folder.string());
  Comparison result;
  for (const Copy& copy : copies) {
    if (&copy == &newest) continue;
    if (copy.end < known.front().end) result.too_old.push_back(&copy);
    const std::vector<Landmark> marks = landmarks_of(copy);
    std::optional<Offset> common_end;
    for (const Landmark& mark : marks) {
      if (mark.end < known.front().end && mark.epoch <= known.front().epoch) continue;
      const auto same = std::ranges::lower_bound(known, mark.end, {}, &Landmark::end);
      if (same != known.end() && same->end == mark.end && same->epoch == mark.epoch &&
          (!same->crc || !mark.crc || same->crc == mark.crc)) {
        common_end = mark.end;
        continue;
      }
      const Offset at = common_end.value_or(Offset{std::min(mark.end, known.front().end).value - 1});
      if ((!common_end && newest.first_offset() == Offset{0}) || share_an_epoch_after(at, known, marks))
        refuse_histories(newest, copy, Offset{mark.end.value - 1}, "");
      result.forks.push_back({&copy, at, common_end.has_value()});
      break;
    }
  }
  return result;
}

void Metadata::add(const fs::path& folder, Offset start, core::ReplaySource source, const BatchHeader& header,
                   Bytes bytes, const Observer& observe, const Preview& preview) {
  const bool in_log = source == core::ReplaySource::log;
  if (in_log && header.last_offset() < start) return;
  RecordIterator iterator(header, bytes);
  while (const auto record = iterator.next()) {
    const Offset offset = in_log ? record->offset : Offset{start.value - 1};
    if (preview && in_log) preview(*this, header, *record);
    if (header.is_control()) {
      Arena arena;
      const auto control = decode_control(*record, arena);
      if (!control) refuse("{} is damaged at offset {}: {}", folder.string(), offset.value, name(control.error()));
      if (const auto* set = std::get_if<records::VotersRecord>(&*control)) voters = core::raft::from_record(*set).all();
      if (const auto* level = std::get_if<records::KRaftVersionRecord>(&*control)) kraft_version = level->kraft_version;
    } else if (offset != no_offset) {  // the log repeats the records of the bootstrap snapshot
      if (!image.in_transaction() && !begins_transaction(*record)) image.set_committed(offset);  // saves no old values
      if (const auto done = image.replay(record->value.value_or(Bytes{}), offset, source, in_log ? elections : nullptr);
          !done)
        refuse("{} cannot be replayed: {}", folder.string(), done.error().to_string());
      image.set_committed(image.stable_offset(offset));
      if (observe && in_log) observe(image, record->value.value_or(Bytes{}), offset, header.max_timestamp_ms);
    }
  }
  if (const auto error = iterator.error())
    refuse("{} is damaged at offset {}: {}", folder.string(), header.base_offset.value, name(*error));
  // A controller takes these out of its image, which would otherwise grow with each deleted topic and ACL.
  core::WalkBudget unlimited(SIZE_MAX);
  image.free_garbage(unlimited);
  image.forget_committed_acls();
}

Metadata::Metadata(const Copy& copy, const Observer& observe, const Preview& preview) {
  const Offset start = copy.snapshot_end();
  auto source = core::ReplaySource::snapshot;
  const auto replay = [&](const BatchHeader& header, Bytes bytes) {
    add(copy.folder, start, source, header, bytes, observe, preview);
  };
  visit_snapshot(copy, replay);
  if (observe && copy.snapshot)
    observe(image, {}, Offset{start.value - 1}, check_snapshot_file(copy.path_of(*copy.snapshot)));
  source = core::ReplaySource::log;
  visit_segments(copy, replay);
}

}  // namespace hayward::tools::recovery
