#include "log/recovery/recovery.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "log/formats/epoch_checkpoint.h"
#include "log/formats/lost_data.h"
#include "log/formats/quorum_state.h"
#include "log/io/files.h"
#include "log/store/snapshot_check.h"

namespace hayward::log {

Task<Result<Recovered>> Recovery::run() {
  // The first error ends the recovery.
  if (auto r = co_await lock_directory(); !r) co_return std::unexpected(r.error());
  if (auto r = list_files(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await read_quorum_state(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await read_small_files(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await scan_segments(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await check_snapshots(); !r) co_return std::unexpected(r.error());
  if (auto r = evaluate_scan(); !r) co_return std::unexpected(r.error());

  // The repairs. Each is durable before the next one begins. The directory is synced first, because a killed process
  // may have renamed a file without a sync. The files lost-data and flush-mark are written before the log is truncated,
  // so that a crash cannot hide the loss of records.
  if (auto r = co_await sync_directory(context_.port, context_.directory); !r) co_return std::unexpected(r.error());
  if (auto r = co_await remove_temporary_files(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await aside_.apply_limits(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await write_lost_data_file(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await cut_log_at_snapshot(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await sync_segments(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await write_flush_mark(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await truncate_after_damage(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await restart_at_snapshot(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await repair_indexes(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await remove_leftovers(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await repair_small_files(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await repair_quorum_state(); !r) co_return std::unexpected(r.error());
  if (auto r = co_await remove_lost_data_file(); !r) co_return std::unexpected(r.error());
  if (auto line = aside_.report()) out_.notes.push_back(std::move(*line));
  co_return std::move(out_);
}

Task<Result<void>> Recovery::lock_directory() {
  const std::string& parent = context_.options.directory;
  const std::int32_t directory = co_await open_file(context_.port, parent, O_RDONLY | O_DIRECTORY);
  if (directory < 0) {
    auto error = io_error(parent, "open the metadata log directory", directory);
    if (directory == -ENOENT)
      error.error().advice =
          "Correct metadata.log.dir, or use `hayward format` for a new node. After the loss of a disk, see "
          "docs/operating/recovery.md";
    co_return error;
  }
  co_await close_file(context_.port, directory);
  const std::string path = join_path(parent, context_.options.has_own_lock ? own_lock_name : lock_name);
  const std::int32_t fd = co_await open_file(context_.port, path, O_RDWR | O_CREAT);
  if (fd < 0) co_return io_error(path, "open", fd);
  out_.lock_file = context_.adopt(fd);
  const int taken = context_.port.try_lock(fd);
  if (taken == -EAGAIN || taken == -EACCES)
    co_return std::unexpected(LogError{LogError::Kind::locked, path, "",
                                       "another process (Hayward or a Java controller) uses this directory",
                                       "Stop that process, or use another directory"});
  if (taken < 0) co_return io_error(path, "lock", taken);
  co_return co_await ensure_directory(context_.port, context_.directory);
}

Result<void> Recovery::list_files() {
  int error = 0;
  const auto names = context_.port.list_directory(context_.directory.c_str(), error);
  if (error < 0) return io_error(context_.directory, "list the directory", error);
  names_.insert(names.begin(), names.end());
  return {};
}

Task<Result<void>> Recovery::read_quorum_state() {
  auto& states = quorum_states_;
  for (const bool copy : {false, true}) {
    const std::string path = context_.path(copy ? quorum_state_copy_name : quorum_state_name);
    const auto text = co_await read_file(context_.port, path);
    if (!text && copy && states[0]) {
      out_.notes.push_back(text.error().to_line());
      continue;
    }
    if (!text) co_return std::unexpected(text.error());
    if (!*text) continue;
    auto parsed = parse_quorum_state(as_text(**text), path);
    if (parsed) states[copy] = std::move(*parsed);
    else if (copy && states[0]) out_.notes.push_back(parsed.error().to_line());
    else co_return std::unexpected(parsed.error());
  }
  if (!states[0] && states[1]) out_.notes.push_back("quorum-state is missing; this node has its vote from the copy");
  out_.quorum_state = combine(states[0], states[1]);
  co_return Result<void>();
}

Task<Result<void>> Recovery::read_small_files() {
  const std::string metadata_path = context_.path(partition_metadata_name);
  const auto metadata = co_await read_file(context_.port, metadata_path);
  if (!metadata) co_return std::unexpected(metadata.error());
  if (*metadata && !(*metadata)->empty()) {
    const auto topic = parse_partition_metadata(as_text(**metadata), metadata_path);
    if (!topic) co_return std::unexpected(topic.error());
    if (*topic != metadata_topic_id)
      co_return std::unexpected(LogError{LogError::Kind::inconsistent, metadata_path,
                                         "topic id " + metadata_topic_id.to_string(), topic->to_string(),
                                         "This directory is not a metadata log: use another directory"});
    has_partition_metadata_ = true;
  }
  const std::string epochs_path = context_.path(epoch_checkpoint_name);
  const auto epochs = co_await read_file(context_.port, epochs_path);
  // Recovery also works without the file leader-epoch-checkpoint. If the file is damaged or unreadable, Hayward writes
  // it again from the log.
  if (!epochs) out_.notes.push_back(epochs.error().to_line());
  if (epochs && *epochs) {
    if (auto parsed = parse_epoch_checkpoint(as_text(**epochs), epochs_path)) {
      epochs_in_file_ = std::move(*parsed);
      epochs_file_valid_ = true;
    } else {
      out_.notes.push_back(parsed.error().to_line());
    }
  }
  const std::string lost_path = context_.path(lost_data_name);
  const auto lost = co_await read_file(context_.port, lost_path);
  if (!lost) co_return std::unexpected(lost.error());
  if (*lost) {
    const auto end = parse_lost_data(as_text(**lost), lost_path);
    if (!end) co_return std::unexpected(end.error());
    out_.refetch_to = *end;
  }
  const auto mark = co_await read_file(context_.port, context_.path(flush_mark_name));
  is_mark_unreadable_ = !mark;
  if (!mark && !context_.options.accept_data_loss) co_return std::unexpected(mark.error());
  if (mark && *mark) mark_ = decode_flush_mark(**mark);
  co_return Result<void>();
}

std::vector<Offset> Recovery::segment_bases() const {
  std::vector<Offset> bases;
  for (const std::string& name : names_)
    if (const auto base = parse_segment_file_name(name, log_suffix)) bases.push_back(*base);
  return bases;  // ascending, because names_ is sorted and the numbers in the names have equal length
}

Task<Result<void>> Recovery::scan_segments() {
  SegmentScanner scanner(context_, segment_bases(), mark_, epochs_in_file_);
  auto scanned = co_await scanner.run();
  if (!scanned) co_return std::unexpected(scanned.error());
  scan_ = std::move(*scanned);
  co_return Result<void>();
}

Task<Result<void>> Recovery::check_snapshots() {
  const Offset log_start = scan_.segments.empty() ? Offset{0} : scan_.segments.front().base;
  for (const std::string& name : names_) {
    const auto id = parse_snapshot_file_name(name);
    if (!id || id->end < log_start) continue;
    const std::int64_t size = context_.port.file_size(context_.path(name).c_str());
    if (size < 0) co_return io_error(context_.path(name), "get the size", size);
    out_.snapshots.push_back({*id, size, 0});
  }
  // If the newest snapshot is damaged, recovery begins at an older one, or at the start of the log. This works only if
  // the log contains all records from that point to the end of the damaged snapshot. If the log is empty, a damaged
  // snapshot is always an error. This includes the snapshot 0-0: it replaces no records, but contains the voters.
  std::optional<LogError> newest_fault;
  while (!out_.snapshots.empty()) {
    const Snapshot& newest = out_.snapshots.back();
    const auto header = co_await check_snapshot(context_.port, context_.path(snapshot_file_name(newest.id)),
                                                newest.size, newest.id.epoch, true, context_.options.bytes_per_scan);
    if (header) {
      out_.snapshots.back().last_contained_wall_ms = *header;
      break;
    }
    if (!newest_fault) newest_fault = header.error();
    damaged_snapshots_.push_back(out_.snapshots.back());
    out_.snapshots.pop_back();
  }
  if (auto scanned = co_await scan_after_snapshot(); !scanned) co_return scanned;
  const Offset covered = out_.snapshots.empty() ? Offset{0} : out_.snapshots.back().id.end;
  const bool is_empty = scan_.end == Offset{0};
  if (newest_fault && (is_empty || covered < log_start || scan_.end < damaged_snapshots_.front().id.end))
    co_return std::unexpected(std::move(*newest_fault));
  for (Snapshot& snapshot : out_.snapshots) {
    if (&snapshot == &out_.snapshots.back()) break;
    const auto header = co_await check_snapshot(context_.port, context_.path(snapshot_file_name(snapshot.id)),
                                                snapshot.size, snapshot.id.epoch, false);
    if (header) {
      snapshot.last_contained_wall_ms = *header;
      continue;
    }
    LogError error = header.error();
    error.advice = "No action is needed, because a newer snapshot is intact";
    out_.notes.push_back(error.to_line());
  }
  if (log_start > Offset{0} && covered < log_start)
    co_return std::unexpected(LogError{
        LogError::Kind::inconsistent, context_.directory,
        "a snapshot (.checkpoint file) that ends at offset " + std::to_string(log_start.value) +
            " or later, because the log begins there",
        "no such file",
        "If the quorum has no leader without this node, use `hayward recover` (docs/operating/recovery.md). Otherwise "
        "follow docs/operating/recovery.md#replace-one-voter"});
  co_return Result<void>();
}

Result<void> Recovery::evaluate_scan() {
  const auto lost_end = scan_.end_of_lost_data(mark_);
  const Snapshot* newest = out_.snapshots.empty() ? nullptr : &out_.snapshots.back();
  const bool in_snapshot = newest && lost_end && *lost_end <= newest->id.end;
  if (lost_end && !in_snapshot) {
    if (!context_.options.accept_data_loss) return data_loss_error(*lost_end);
    accepted_loss_end_ = *lost_end;
    out_.notes.push_back((scan_.fault ? scan_.fault->path : context_.directory) +
                         ": continuing without the lost offsets " + std::to_string(scan_.end.value) + " to " +
                         std::to_string(lost_end->value - 1) + ", because of --accept-data-loss. " + lost_topics());
  } else if (scan_.fault) {
    const std::string damage = scan_.fault->path + ": removed the end of the log from byte " +
                               std::to_string(scan_.fault->position) + " (offset " + std::to_string(scan_.end.value) +
                               ") on: expected " + scan_.fault->expected + ", found " + scan_.fault->found;
    const char* meaning = "This is an incomplete write, as a crash leaves it. No action is needed";
    if (lost_end) meaning = "The newest snapshot contains these records, so no data is lost. Check the disk";
    else if (scan_.mark_fit != Scan::MarkFit::fits || out_.refetch_to > scan_.end)
      meaning =
          "This looks like an incomplete write, but the records may have been committed. If this log was copied here, "
          "stop this node and use `hayward recover` (docs/operating/recovery.md)";
    out_.notes.push_back(damage + ". " + meaning);
  }
  if (newest) {
    const Epoch last_epoch = scan_.epochs.empty() ? Epoch{0} : scan_.epochs.back().epoch;
    restart_at_snapshot_ = !scan_.segments.empty() && (newest->id.epoch > last_epoch || newest->id.end > scan_.end);
  }
  return {};
}

std::string Recovery::lost_topics() const {
  return scan_.lost_topics.to_text(out_.snapshots.empty() ? Offset{0} : out_.snapshots.back().id.end);
}

std::unexpected<LogError> Recovery::data_loss_error(Offset lost_end) const {
  LogError error;
  error.kind = LogError::Kind::damaged;
  error.path = context_.directory;
  error.found = "the log ends at offset " + std::to_string(scan_.end.value);
  if (scan_.fault) {
    error.path = scan_.fault->path;
    error.found = scan_.fault->to_text();
    if (scan_.fault->valid_again_at >= 0)
      error.found += "; valid again at byte " + std::to_string(scan_.fault->valid_again_at);
  }
  if (scan_.mark_fit == Scan::MarkFit::beyond_end)
    error.found += "; this node had flushed the log up to offset " + std::to_string(mark_->end.value) +
                   " (recorded in the file flush-mark)";
  error.found += ". This node has lost offsets " + std::to_string(scan_.end.value) + " to " +
                 std::to_string(lost_end.value - 1) + ", which it may have acknowledged. " + lost_topics() +
                 ". Nothing was changed";
  error.advice =
      "If this node is the only voter, or the other voters are lost, rebuild it from a broker's copy of the log with "
      "`hayward recover` (docs/operating/recovery.md); an older backup or --accept-data-loss can make the brokers "
      "delete data. "
      "If the quorum has other voters, run this node once with --accept-data-loss: it sets these offsets aside "
      "and does not vote until it has fetched them from the leader";
  return std::unexpected(std::move(error));
}

}  // namespace hayward::log
