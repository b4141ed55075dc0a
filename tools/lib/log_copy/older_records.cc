// Lets a copy of the log reach further back, with the old files of a Hayward controller (log/store/history_store.h).
// They can be large, so only those are read that the question needs.
#include <fcntl.h>

#include <cerrno>
#include <cstring>
#include <thread>

#include "log/formats/history_file.h"
#include "log/io/batch_check.h"
#include "log/io/names.h"
#include "tools/lib/base/stop.h"
#include "tools/lib/log_copy/backup.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools::recovery {
namespace {

using log::HistoryFile;
using HistoryFiles = std::vector<HistoryFile>;

// A snapshot before `start`, or else the first segment of the log, and the segments that lead from there to `until`.
// The nearest snapshot is chosen even beyond the limit, because it may need only the end of a large segment.
HistoryFiles choose_files(HistoryFiles files, Offset start, Offset until, const OlderRecords& wanted) {
  log::sort_history(files);
  HistoryFiles segments, chosen;
  std::int64_t left = wanted.most_bytes;
  for (const HistoryFile& file : files | std::views::reverse) {
    if (file.snapshot && file.end >= until && file.end < start && file.end > Offset{0}) {
      if (left < 0 && !chosen.empty()) break;
      chosen = segments;
      chosen.push_back(file);
      if (wanted.all_follow(file.end, file.time_ms)) break;
    } else if (file.base < until && until <= file.end) {
      left -= file.size;
      segments.push_back(file);
      until = file.base;
    }
    if (until == Offset{0} && &file == &files.front() && (left >= 0 || chosen.empty())) chosen = segments;
  }
  std::ranges::reverse(chosen);
  return chosen;
}

// Uses the files one by one. If one cannot be read, it begins again with those that remain.
HistoryFiles use_intact_files(HistoryFiles all, const auto& choose, const auto& use) {
  while (true) {
    HistoryFiles chosen = choose(all);
    auto file = chosen.begin();
    try {
      for (; file != chosen.end(); ++file) use(*file, chosen.front().base, file == chosen.begin());
      return chosen;
    } catch (const Stop& stop) {
      const bool is_full = std::string_view(stop.what()).contains(std::strerror(ENOSPC));
      if (!is_full && stop.exit_code != exit_refused) throw;
      if (is_full) file = chosen.begin();  // a shorter history may fit
      report_error(0, std::string("warning: a file of the history is left out: ") + stop.what() +
                          (is_full ? ". Set TMPDIR to a directory with more room" : ""));
      std::erase_if(all, [&](const HistoryFile& each) { return each.name() == file->name(); });
    }
  }
}

Bytes read_more(const ReadLeadersFile& read, const HistoryFile& file, std::int64_t& position) {
  Bytes bytes = read(file.original_name(), position);
  if (bytes.empty()) {  // the file may be on its way to the history store
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    bytes = read(file.original_name(), position);
  }
  if (bytes.empty()) refuse("the leader cannot read its {} at byte {}", file.original_name(), position);
  position += std::ssize(bytes);
  show_progress("fetching the bytes of", file.original_name(), position, std::max(position, file.size));
  return bytes;
}

void download_snapshot(const ReadLeadersFile& read, const HistoryFile& snapshot, const fs::path& path) {
  File out(path, O_WRONLY | O_CREAT | O_TRUNC);
  for (std::int64_t position = 0; position < snapshot.size;) out.write(read_more(read, snapshot, position));
  check_snapshot_file(path);
}

void download_batches(const ReadLeadersFile& read, const HistoryFile& segment, Offset from, Offset until,
                      const auto& write) {
  until = std::min(until, segment.end);
  Buffer unread;
  std::int64_t position = 0;
  for (Offset next = segment.base; next < until;) {
    const Bytes more = read_more(read, segment, position);
    unread.insert(unread.end(), more.begin(), more.end());
    std::size_t skipped = 0, used = 0;
    while (next < until) {
      const auto header = check_batch(Bytes(unread).subspan(used));
      if (!header && header.error() == BatchError::truncated) break;
      if (!header || header->base_offset != next)
        refuse("the leader's {} is damaged at offset {}", segment.original_name(), next.value);
      next = log::end_of(*header);
      used += header->size();
      if (next <= from) skipped = used;
    }
    write(Bytes(unread).subspan(skipped, used - skipped));
    unread.erase(unread.begin(), unread.begin() + static_cast<std::ptrdiff_t>(used));
  }
}

}  // namespace

bool OlderRecords::are_missing_in(const Copy& copy) const {
  if (most_bytes == 0 || !copy.snapshot) return false;
  return !all_follow(copy.snapshot_end(), since_ms ? check_snapshot_file(copy.path_of(*copy.snapshot)) : 0);
}

void OlderRecords::check_size(std::int64_t copied_bytes) const {
  if (copied_bytes <= most_bytes) return;
  throw Stop(exit_unavailable, "they have more than {} MiB. Use --from with a controller's directory",
             most_bytes >> 20);
}

void add_history_files(Copy& copy, OlderRecords wanted) {
  HistoryFiles all;
  for (const auto& entry : fs::directory_iterator(copy.folder)) {
    std::error_code is_gone;  // the size is then -1
    const auto size = static_cast<std::int64_t>(entry.file_size(is_gone));
    if (const auto file = log::parse_history_name(entry.path().filename().string(), size)) all.push_back(*file);
  }
  if (all.empty()) return;
  const Copy present = from_the_start(copy);
  if (!wanted.are_missing_in(present)) return;
  wanted.most_bytes = INT64_MAX;  // nothing is copied
  const auto choose = [&](const HistoryFiles& files) {
    return choose_files(files, present.snapshot_end(), copy.first_offset(), wanted);
  };
  const auto check = [&](const HistoryFile& file, Offset, bool) {
    if (file.snapshot) check_snapshot_file(copy.folder / file.name());
    else check_segment_file(copy.folder / file.name(), file.base, file.end);
  };
  const HistoryFiles chosen = use_intact_files(std::move(all), choose, check);
  for (const HistoryFile& file : chosen | std::views::reverse) {
    const fs::path path = copy.folder / file.name();
    if (file.snapshot) copy.renamed_snapshots[*file.snapshot] = path;
    else copy.segments.insert(copy.segments.begin(), {path, file.base, 0, copy.first_offset()});
  }
}

void download_older_files(const Copy& copy, const OlderRecords& wanted, const ReadLeadersFile& read) {
  HistoryFiles all = log::parse_history_list(as_text(read("", 0)));
  const fs::path snapshot = copy.folder / "snapshot.part", segment = copy.folder / "older.part";
  const Offset until = copy.first_offset();
  const auto choose = [&](const HistoryFiles& files) { return choose_files(files, until, until, wanted); };
  const auto download = [&](const HistoryFile& file, Offset from, bool is_first) {
    File out(segment, O_WRONLY | O_CREAT | (is_first ? O_TRUNC : O_APPEND));
    if (file.snapshot) return download_snapshot(read, file, snapshot);
    download_batches(read, file, from, until, [&](Bytes batches) {
      wanted.check_size(static_cast<std::int64_t>(fs::file_size(segment) + batches.size()));
      out.write(batches);
    });
  };
  const HistoryFiles chosen = use_intact_files(std::move(all), choose, download);
  if (chosen.empty()) return;
  if (chosen.front().snapshot) fs::rename(snapshot, copy.folder / chosen.front().original_name());
  fs::rename(segment, copy.folder / log::segment_file_name(chosen.front().base, log::log_suffix));
}

}  // namespace hayward::tools::recovery
