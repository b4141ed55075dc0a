// A segment or snapshot as a source for `hayward history`. To know old values, that command needs a snapshot and all
// records after it, or else the log from offset 0 on.
//
// In the history store (log/store/history_store.h), such a file has the name ORIGINAL.NUMBER.history. NUMBER is the end
// offset of a segment, or the time of a snapshot's last record, so nobody has to read the files to choose among them.
// Kafka ignores files with this suffix.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/core/types.h"

namespace hayward::log {

inline constexpr std::string_view history_suffix = ".history";

struct HistoryFile {
  Offset base{0}, end{0};  // both are the end of a snapshot
  std::int64_t size = 0;
  std::optional<core::SnapshotId> snapshot{};  // nullopt: a segment
  std::int64_t time_ms = 0;                    // only of a snapshot

  std::string original_name() const;
  std::string name() const;
};

std::optional<HistoryFile> parse_history_name(std::string_view name, std::int64_t size = 0);

// A list has one line "NAME SIZE" for each file.
std::string render_history_list(std::span<const HistoryFile> files);
std::vector<HistoryFile> parse_history_list(std::string_view text);

// Puts the files in the order of their ends, and a snapshot after the segment that ends with it.
void sort_history(std::vector<HistoryFile>& files);
// The lowest offset from which the segments among `sorted` reach `until` without a gap.
Offset start_of_history(std::span<const HistoryFile> sorted, Offset until);

}  // namespace hayward::log
