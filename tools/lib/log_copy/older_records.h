// Lets a copy of the log reach further back, with the old files of a Hayward controller (log/store/history_store.h).
// They can be large, so only those are read that the question needs.
#pragma once

#include <functional>

#include "tools/lib/log_copy/copy.h"

namespace hayward::tools::recovery {

// What to fetch of the records that the leader has before its newest snapshot. They are left out if the reader needs
// only records from a time or an offset on, and the copy has those already.
struct OlderRecords {
  std::int64_t most_bytes = 0;
  std::optional<std::int64_t> since_ms{}, since_offset{};

  // Whether all that the reader needs comes after a snapshot with this end and time.
  bool all_follow(Offset end, std::int64_t time_ms) const {
    return since_offset >= end.value || (time_ms > 0 && time_ms < since_ms);
  }
  bool are_missing_in(const Copy& copy) const;
  // Throws Stop if the copy of them has grown too large.
  void check_size(std::int64_t copied_bytes) const;
};

// Adds files of the history store in the copy's own folder. A damaged one gives a warning, and a shorter history.
void add_history_files(Copy& copy, OlderRecords wanted);

// Returns bytes of a file of the leader, as LogPort::read_history() does. They are valid until the next call.
using ReadLeadersFile = std::function<Bytes(const std::string& name, std::int64_t position)>;
// Writes a snapshot and a segment into the copy's folder. Returns false if the leader offers no files.
bool download_older_files(const Copy& copy, const OlderRecords& wanted, const ReadLeadersFile& read);

}  // namespace hayward::tools::recovery
