// Predicts where each replica in a log directory will end when its broker has started.
//
// The other replicas cut their logs to the leader's, so a wrong prediction loses records. The files alone do not tell
// the end: at its start, a broker finishes an interrupted compaction, checks the segments that a crash may have torn,
// and drops what follows the first damage. This file follows the rules of Kafka's LogLoader, but changes nothing.
#include <algorithm>
#include <cstring>
#include <ranges>
#include <sstream>
#include <vector>

#include "log/formats/epoch_checkpoint.h"
#include "log/io/names.h"
#include "schemas/batch/crc32c.h"
#include "schemas/batch/format.h"
#include "schemas/runtime/reader.h"
#include "tools/commands/recovery/listing.h"
#include "tools/lib/base/file_bytes.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::recovery {
namespace {

[[noreturn]] void refuse_checkpoint(const fs::path& path) {
  refuse("{} is damaged, so the broker would give up the whole disk. Delete this file", path.string());
}

// Format: a line "0", a line with the number of entries, then one line "TOPIC PARTITION OFFSET" per entry.
BrokerDisk::Offsets read_offset_checkpoint(const fs::path& path) {
  std::istringstream words(read_whole(path).value_or(""));
  int version = 0;
  std::size_t count = 0;
  words >> version >> count;
  BrokerDisk::Offsets offsets;
  BrokerDisk::Partition partition;
  for (std::int64_t offset = 0; words >> partition.first >> partition.second >> offset;) offsets[partition] = offset;
  if (version != 0 || !words.eof() || offsets.size() != count) refuse_checkpoint(path);
  return offsets;
}

std::int64_t offset_or_zero(const BrokerDisk::Offsets& offsets, const BrokerDisk::Partition& partition) {
  const auto at = offsets.find(partition);
  return at == offsets.end() ? 0 : at->second;
}

// The checksum of the message formats 0 and 1. Brokers no longer write them, but old segments can have them.
std::uint32_t legacy_crc32(Bytes bytes) {
  std::uint32_t crc = UINT32_MAX;
  for (const auto byte : bytes) {
    crc ^= static_cast<std::uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0xEDB88320 : 0);
  }
  return ~crc;
}

struct DataBatch {
  std::int64_t size = 0;
  std::int64_t offset = 0;  // the first one; in the formats 0 and 1, the last one
  std::int32_t last_delta = 0;
  std::int32_t epoch = -1;
  std::int64_t producer_id = -1;
  bool intact = false;
};

// The parser of metadata batches does not fit here, because compaction leaves batches with gaps in their offsets.
std::optional<DataBatch> data_batch_at(FileBytes& file, std::int64_t position) {
  constexpr std::size_t legacy_crc_at = 12, magic_at = 16, smallest_legacy = 26, last_delta_at = 23, producer_at = 43;
  Bytes bytes = file.at(position, smallest_legacy);
  const auto field = [&](std::size_t at) { return Reader(bytes.subspan(at)); };
  if (bytes.size() < smallest_legacy) return std::nullopt;
  DataBatch batch;
  batch.offset = field(batch_format::base_offset_at).read_i64();
  batch.size = field(batch_format::length_at).read_i32() + std::int64_t{batch_format::length_overhead};
  const bool legacy = field(magic_at).read_i8() < 2;
  if (std::cmp_less(batch.size, legacy ? smallest_legacy : batch_format::records_at)) return std::nullopt;
  if (batch.size > file.size() - position) return std::nullopt;
  bytes = file.at(position, static_cast<std::size_t>(batch.size));
  if (std::ssize(bytes) < batch.size) return std::nullopt;
  const auto crc = static_cast<std::uint32_t>(field(legacy ? legacy_crc_at : batch_format::crc_at).read_i32());
  batch.intact =
      crc == (legacy ? legacy_crc32(bytes.subspan(magic_at)) : crc32c(bytes.subspan(batch_format::attributes_at)));
  if (legacy) return batch;
  batch.last_delta = field(last_delta_at).read_i32();
  batch.epoch = field(batch_format::epoch_at).read_i32();
  batch.producer_id = field(producer_at).read_i64();
  return batch;
}

struct DataSegment {
  fs::path path;
  fs::path index;
  bool has_index = false;
};
using DataSegments = std::map<std::int64_t, DataSegment>;  // by base offset

struct SegmentScan {
  LoadedLog log;
  std::int64_t size = 0;      // of the batches that the broker keeps
  bool has_rest = false;      // other bytes follow them
  bool out_of_order = false;  // the rest begins with an intact batch, but no checksum covers its wrong offset
};

// A broker that checks a segment cuts it at the first wrong checksum. Otherwise it only follows the batches' lengths.
SegmentScan scan_data_segment(std::int64_t base, const fs::path& path, bool checked) {
  auto file = FileBytes::open(path);
  if (!file) refuse("{}: cannot open: {}", path.string(), std::strerror(file.error()));
  SegmentScan scan;
  LoadedLog& log = scan.log;
  log.end = base;
  while (const auto batch = data_batch_at(*file, scan.size)) {
    if (checked && !batch->intact) break;
    if (batch->offset < log.end || batch->last_delta < 0 || batch->offset - base > INT32_MAX - batch->last_delta) {
      scan.out_of_order = batch->intact;
      break;
    }
    if (batch->intact) log.producer_id = std::max(log.producer_id, batch->producer_id);
    else if (!log.gap) log.gap = log.end;
    log.epoch = batch->epoch;
    log.end = batch->offset + batch->last_delta + 1;
    scan.size += batch->size;
    show_progress("reading the bytes of", path, scan.size, file->size());
  }
  if (file->error() != 0) refuse("{}: cannot read: {}", path.string(), std::strerror(file->error()));
  scan.has_rest = scan.size < file->size();
  return scan;
}

// A broker that does not check the last segment looks for its end from the last entry of the index on.
bool index_points_beyond(const DataSegment& segment, std::int64_t size) {
  constexpr std::int64_t entry_bytes = 8, position_bytes = 4;
  auto file = FileBytes::open(segment.index);
  if (!file || file->size() < entry_bytes) return false;
  const Bytes bytes = file->at(file->size() / entry_bytes * entry_bytes - position_bytes, position_bytes);
  return std::ssize(bytes) == position_bytes && Reader(bytes).read_i32() >= std::max<std::int64_t>(size, 1);
}

[[noreturn]] void refuse_segment(const DataSegment& segment, std::int64_t size) {
  refuse(
      "{0} is damaged at byte {1}, and the broker would not repair it. If another broker has this partition, move the "
      "folder out of the log directory. Otherwise give up the rest of the segment: truncate -s {1} {0}; rm -f {2}",
      segment.path.string(), size, segment.index.string());
}

// Compaction writes NAME.cleaned, renames it to NAME.swap, removes the old segments, and then drops the suffix. A
// broker finishes this if the files have reached the second step.
DataSegments segments_after_swaps(const fs::path& folder) {
  DataSegments segments, swaps;
  std::int64_t first_cleaned = INT64_MAX;
  for (const auto& entry : fs::directory_iterator(folder)) {
    const std::string name = entry.path().filename();
    const std::string suffix = name.substr(std::min(name.find('.'), name.size()));
    const auto base = log::parse_segment_file_name(name, suffix);
    if (!base || base->value > INT64_MAX / 2 || !entry.is_regular_file()) continue;
    const fs::path index = folder / log::segment_file_name(*base, log::index_suffix);
    if (suffix == log::log_suffix) segments[base->value] = {entry.path(), index, fs::exists(index)};
    // The broker creates a missing index when it opens this file.
    if (suffix == ".log.swap") swaps[base->value] = {entry.path(), index.string() + ".swap", true};
    if (suffix.ends_with(".cleaned")) first_cleaned = std::min(first_cleaned, base->value);
  }
  swaps.erase(swaps.lower_bound(first_cleaned), swaps.end());
  if (swaps.empty()) return segments;
  std::int64_t end = 0;
  for (const auto& [base, swap] : swaps) end = std::max(end, scan_data_segment(base, swap.path, false).log.end);
  segments.erase(segments.lower_bound(swaps.begin()->first), segments.lower_bound(end));
  swaps.merge(segments);
  return swaps;
}

// Reads the segments that the broker checks: those without an index, and those from `first_unflushed` on. Removes the
// segments that the broker deletes. The result has the last segment, and the last one with a batch.
std::map<std::int64_t, SegmentScan> recover_segments(DataSegments& segments, std::int64_t first_unflushed) {
  std::map<std::int64_t, SegmentScan> scans;
  for (auto at = segments.begin(); at != segments.end(); ++at) {
    const auto& [base, segment] = *at;
    if (segment.has_index && base < first_unflushed) continue;
    const SegmentScan& scan = scans[base] = scan_data_segment(base, segment.path, true);
    if (scan.out_of_order) refuse_segment(segment, scan.size);
    // A segment without an index is cut in an earlier pass, which keeps the later segments.
    if (scan.has_rest && segment.has_index) segments.erase(std::next(at), segments.end());
  }
  for (const auto& [base, segment] : std::views::reverse(segments)) {
    if (!scans.contains(base)) {
      const SegmentScan& scan = scans[base] = scan_data_segment(base, segment.path, false);
      if (base == segments.rbegin()->first && (scan.has_rest || index_points_beyond(segment, scan.size)))
        refuse_segment(segment, scan.size);
    }
    if (scans[base].size > 0) break;
  }
  return scans;
}

// The checkpoint also knows the records that are only in tiered storage, or that compaction has removed. Its later
// entries are for records that a crash has taken, or that a leader never wrote.
std::int32_t checkpointed_epoch(const fs::path& folder, std::int64_t end) {
  const fs::path path = folder / log::epoch_checkpoint_name;
  const auto epochs = log::parse_epoch_checkpoint(read_whole(path).value_or(""), path);
  if (!epochs) refuse_checkpoint(path);
  std::int32_t epoch = -1;
  for (const core::EpochStart& entry : *epochs)
    if (entry.start.value < end) epoch = entry.epoch.value;
  return epoch;
}

}  // namespace

BrokerDisk::BrokerDisk(const fs::path& directory)
    : stopped_cleanly_(fs::exists(directory / ".kafka_cleanshutdown")),
      recovery_points_(read_offset_checkpoint(directory / "recovery-point-offset-checkpoint")),
      log_starts_(read_offset_checkpoint(directory / "log-start-offset-checkpoint")),
      compacted_ends_(read_offset_checkpoint(directory / "cleaner-offset-checkpoint")) {}

LoadedLog BrokerDisk::load(const fs::path& folder, const Partition& partition) const {
  DataSegments segments = segments_after_swaps(folder);
  std::int64_t first_unflushed = INT64_MAX;
  if (!stopped_cleanly_) {
    const auto after = segments.upper_bound(offset_or_zero(recovery_points_, partition));
    first_unflushed = after == segments.begin() ? 0 : std::prev(after)->first;
  }
  const std::int64_t start = offset_or_zero(log_starts_, partition);
  LoadedLog log;
  log.end = start;
  for (const auto& [base, scan] : recover_segments(segments, first_unflushed)) {
    log.end = scan.log.end;
    if (scan.log.epoch >= 0) log.epoch = scan.log.epoch;
    log.producer_id = std::max(log.producer_id, scan.log.producer_id);
    if (!log.gap) log.gap = scan.log.gap;
    // After a power cut, a segment can be empty or end between two batches. The broker takes that for compaction.
    const auto next = segments.upper_bound(base);
    const std::int64_t needed_from = std::max({log.end, start, offset_or_zero(compacted_ends_, partition)});
    if (!log.gap && next != segments.end() && needed_from < next->first) log.gap = needed_from;
  }
  // Without its checkpoint, a broker knows no epoch, but its records are as new as their batches say.
  log.epoch = std::max(log.epoch, checkpointed_epoch(folder, log.end));
  if (log.end < start) return {-1, start, log.producer_id, std::nullopt};  // the broker begins an empty log there
  return log;
}

}  // namespace hayward::tools::recovery
