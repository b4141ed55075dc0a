// Inspects a metadata partition (__cluster_metadata-0): checks all of its files, and whether they fit together.
#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "log/io/names.h"
#include "tools/commands/inspect/inspector.h"

namespace hayward::tools {
namespace {

// The names in a directory. They are sorted, so segments come in the order of their offsets.
std::set<std::string> names_in(Printer& printer, const std::string& path) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
    names.insert(it->path().filename());
  if (error) printer.fault({path, 0, "a readable directory", error.message()});
  return names;
}

// Compares an offset index with the batches of its segment: each entry must name the position where a batch begins, and
// that batch must not begin after the offset of the entry.
class IndexCheck {
 public:
  IndexCheck(Printer& printer, std::string path, Offset base, std::vector<log::IndexEntry> entries)
      : printer_(printer), path_(std::move(path)), base_(base), entries_(std::move(entries)) {}

  void visit(const BatchHeader& header, std::int64_t position) {
    end_ = position + static_cast<std::int64_t>(header.size());
    for (; at_ < entries_.size() && entries_[at_].position < end_; ++at_) {
      const log::IndexEntry& entry = entries_[at_];
      if (entry.position < position) continue;  // this entry refers to a damaged part of the file, which was skipped
      if (entry.position != position)
        fault("a position where a batch begins, such as " + std::to_string(position), std::to_string(entry.position));
      else if (header.base_offset.value > base_.value + entry.relative)
        fault("an offset of the batch at byte " + std::to_string(position) + ", " + number(header.base_offset) +
                  " or more",
              std::to_string(base_.value + entry.relative));
    }
  }
  void finish() {
    if (at_ < entries_.size())
      fault("positions below the log's end at byte " + std::to_string(end_), std::to_string(entries_[at_].position));
  }

 private:
  void fault(std::string expected, std::string found) {
    printer_.fault(
        {path_, static_cast<std::int64_t>(at_ * log::index_entry_bytes), std::move(expected), std::move(found)});
  }

  Printer& printer_;
  std::string path_;
  Offset base_;
  std::vector<log::IndexEntry> entries_;
  std::size_t at_ = 0;
  std::int64_t end_ = 0;
};

}  // namespace

struct Inspector::Partition {
  std::string path;
  bool live = false;
  std::set<std::string> names;
  std::set<std::string> reported;
  std::vector<core::EpochStart> recorded;  // the content of leader-epoch-checkpoint
  std::optional<log::FlushMark> mark;
  std::string mark_result;  // "matches" or "outdated"; empty if the log has no batch at the offset of the flush mark
  std::vector<core::SnapshotId> snapshots;
  std::vector<Offset> bases;
  std::int64_t damaged_segments = 0;
  LogPosition log;

  bool has(std::string_view name) const { return names.contains(std::string(name)); }
  // Marks a file as reported, and returns its path.
  std::string report(std::string_view name) {
    reported.emplace(name);
    return log::join_path(path, name);
  }
  void compare_mark(const BatchHeader& header) {
    const Offset end = log::end_of(header);
    if (!mark || !mark_result.empty() || end < mark->end || header.base_offset >= mark->end) return;
    const bool same = end == mark->end && header.epoch == mark->epoch && header.crc == mark->batch_crc;
    mark_result = same ? "matches" : "outdated";
  }
};

void Inspector::partition(const std::string& path, bool live) {
  Partition partition;
  partition.path = path;
  partition.live = live;
  partition.mark = read_flush_mark(log::join_path(path, log::flush_mark_name));
  partition.names = names_in(printer_, path);
  for (const std::string& name : partition.names) {
    if (const auto base = log::parse_segment_file_name(name, log::log_suffix)) partition.bases.push_back(*base);
    if (const auto id = log::parse_snapshot_file_name(name)) partition.snapshots.push_back(*id);
  }
  named_files(partition);
  // The offsets in a snapshot only number its own records. They are not offsets of the log, so --from and --to cannot
  // select these records.
  for (const core::SnapshotId& id : partition.snapshots)
    checkpoint_file(partition.report(log::snapshot_file_name(id)), records_ && !selection_.has_offset_limits(), live);
  segments(partition);
  check_epochs(partition);
  check_flush_mark(partition);
  other_files(partition);
  summary(partition);
}

void Inspector::named_files(Partition& partition) {
  if (partition.has(log::quorum_state_name)) inspect_quorum_state(printer_, partition.report(log::quorum_state_name));
  if (partition.has(log::quorum_state_copy_name))
    inspect_quorum_state(printer_, partition.report(log::quorum_state_copy_name));
  if (partition.has(log::epoch_checkpoint_name))
    partition.recorded = inspect_epoch_checkpoint(printer_, partition.report(log::epoch_checkpoint_name));
  if (partition.has(log::partition_metadata_name))
    inspect_partition_metadata(printer_, partition.report(log::partition_metadata_name));
}

void Inspector::segments(Partition& partition) {
  for (const Offset base : partition.bases) {
    if (partition.log.next && *partition.log.next != base)
      printer_.fault({log::join_path(partition.path, log::segment_file_name(base, log::log_suffix)), 0,
                      "a segment that begins at offset " + number(*partition.log.next), "one at " + number(base)});
    partition.log.next = base;
    segment(partition, base);
  }
  if (partition.bases.empty() || partition.bases.front() == Offset{0}) return;
  const Offset start = partition.bases.front();
  if (std::ranges::none_of(partition.snapshots, [&](const core::SnapshotId& id) { return id.end >= start; }))
    printer_.fault(
        {partition.path, 0, "a snapshot up to offset " + number(start) + " or later, where the log begins", "none"});
}

void Inspector::segment(Partition& partition, Offset base) {
  const auto name = [&](std::string_view suffix) { return log::segment_file_name(base, suffix); };
  // Read the index files before the segment. A running controller writes each batch to the segment first, so the
  // segment then contains all batches that the index files name.
  std::vector<log::IndexEntry> entries;
  const std::string index = log::join_path(partition.path, name(log::index_suffix));
  if (partition.has(name(log::index_suffix)))
    entries = inspect_index(printer_, partition.report(name(log::index_suffix)), false);
  if (partition.has(name(log::time_index_suffix)))
    inspect_time_index(printer_, partition.report(name(log::time_index_suffix)), false);
  IndexCheck check(printer_, index, base, std::move(entries));
  const Walked walked = segment_file(partition.report(name(log::log_suffix)), base, partition.log, records_,
                                     partition.live, [&](const BatchHeader& header, std::int64_t position) {
                                       check.visit(header, position);
                                       partition.compare_mark(header);
                                     });
  if (walked.faults > 0) ++partition.damaged_segments;
  else check.finish();
}

// Each epoch in leader-epoch-checkpoint must begin at the offset of its first batch. The first epoch is not checked,
// because its start moves when old segments are deleted.
void Inspector::check_epochs(const Partition& partition) {
  std::map<Epoch, Offset> seen;
  for (std::size_t i = 1; i < partition.log.epochs.size(); ++i)
    seen[partition.log.epochs[i].epoch] = partition.log.epochs[i].start;
  for (std::size_t i = 1; i < partition.recorded.size(); ++i) {
    const core::EpochStart& entry = partition.recorded[i];
    if (const auto at = seen.find(entry.epoch); at != seen.end() && at->second != entry.start)
      printer_.fault({log::join_path(partition.path, log::epoch_checkpoint_name), 0,
                      "epoch " + number(entry.epoch) + " to begin at offset " + number(at->second),
                      number(entry.start)});
  }
}

// If the flush mark is beyond the end of the log, flushed data is missing. There is one exception: a Java controller
// can truncate the log on purpose, and does not update the mark. The log then has a later epoch that begins before the
// offset in the mark.
void Inspector::check_flush_mark(const Partition& partition) {
  if (!partition.has(log::flush_mark_name)) return;
  const std::string path = log::join_path(partition.path, log::flush_mark_name);
  const auto& mark = partition.mark;
  const core::SnapshotId snapshot = partition.snapshots.empty() ? core::bootstrap_snapshot : partition.snapshots.back();
  const Offset end = partition.log.next.value_or(snapshot.end);
  // A snapshot from the leader replaces all segments, so a running controller can have none for a moment.
  const bool is_replaced = partition.bases.empty() && (partition.live || (mark && snapshot.epoch > mark->epoch));
  std::string result = partition.mark_result;
  if (mark && result.empty() && mark->end > end && partition.damaged_segments == 0 && !is_replaced) {
    const auto later = [&](const core::EpochStart& entry) {
      return entry.epoch > mark->epoch && entry.start < mark->end;
    };
    if (std::ranges::any_of(partition.recorded, later) || std::ranges::any_of(partition.log.epochs, later)) {
      result = "outdated";
    } else {
      result = "beyond the end of the log";
      printer_.fault({path, 0, "the log to reach offset " + number(mark->end) + ", which was flushed",
                      "that it ends at " + number(end)});
    }
  }
  inspect_flush_mark(printer_, path, mark, result);
}

void Inspector::other_files(const Partition& partition) {
  for (const std::string& name : partition.names) {
    if (partition.reported.contains(name) || name == log::flush_mark_name) continue;
    const std::string path = log::join_path(partition.path, name);
    if (name.ends_with(log::producer_snapshot_suffix)) {
      inspect_producer_snapshot(printer_, path);
      continue;
    }
    // An index file without its segment file is a fault, unless a controller is running: it may have created the
    // segment while we listed the directory.
    if (!partition.live && (name.ends_with(log::index_suffix) || name.ends_with(log::time_index_suffix)))
      printer_.fault({path, 0, "a segment file with the same offset", "none"});
    std::error_code error;
    const auto size = std::filesystem::file_size(path, error);
    printer_.begin_file(path, "other");
    printer_.end_file(error ? Facts() : Facts().add("bytes", size));
  }
}

void Inspector::summary(const Partition& partition) {
  printer_.begin_file(partition.path, "metadata log");
  Facts facts;
  if (!partition.bases.empty()) facts.add("start_offset", partition.bases.front().value);
  if (partition.log.next) facts.add("end_offset", partition.log.next->value);
  if (!partition.log.epochs.empty()) facts.add("last_epoch", partition.log.epochs.back().epoch.value);
  facts.add("segment_count", partition.bases.size()).add("damaged_segments", partition.damaged_segments);
  facts.add("snapshot_count", partition.snapshots.size());
  printer_.end_file(facts);
}

}  // namespace hayward::tools
