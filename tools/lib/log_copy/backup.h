// Copies the metadata log of a running quorum, with the requests that brokers use.
//
// A backup takes only committed batches, so it never has to cut its log. If a leader disagrees with it, that quorum has
// lost metadata, and the backup may be the only way back. It then stops and stays as it is.
#pragma once

#include <functional>
#include <optional>

#include "tools/lib/client/find_leader.h"
#include "tools/lib/log_copy/copy.h"
#include "tools/server/monitor/http_settings.h"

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

// These let a copy reach further back, with the old files of a Hayward controller (older_records.cc).

// Adds files of the history store in the copy's own folder. A damaged one gives a warning, and a shorter history.
void add_history_files(Copy& copy, OlderRecords wanted);

// Returns bytes of a file of the leader, as LogPort::read_history() does. They are valid until the next call.
using ReadLeadersFile = std::function<Bytes(const std::string& name, std::int64_t position)>;
// Writes a snapshot and a segment into the copy's folder.
void download_older_files(const Copy& copy, const OlderRecords& wanted, const ReadLeadersFile& read);

struct BackupOptions {
  std::string directory;
  std::string cluster_id;
  LeaderSearchOptions search;
  std::int64_t segment_bytes = 64 << 20;
  bool follow = false;
  bool dry_run = false;
  bool json = false;
  bool quiet = false;            // print nothing on standard output
  OlderRecords older_records{};  // only for a temporary copy
  bool heed_alarms = false;      // ask all controllers, and copy nothing if they show lost metadata or two histories
  bool patient = false;          // with `follow`: the timeout does not end the wait for the first leader either
  std::optional<HttpSettings> http{};  // where to serve metrics
  bool has_cluster_id = false;  // even an empty `cluster_id` counts, if neither the backup nor the leader has one
  // The copy ends with its command, which replays it. So its batches are neither synced nor replayed as a check.
  bool is_temporary = false;
};

// With `follow`, SIGTERM or SIGINT makes it return, or ends the process with exit_ok if nothing is being written.
void back_up(const BackupOptions& options);

}  // namespace hayward::tools::recovery
