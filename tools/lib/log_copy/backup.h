// Copies the metadata log of a running quorum, with the requests that brokers use.
//
// A backup takes only committed batches, so it never has to cut its log. If a leader disagrees with it, that quorum has
// lost metadata, and the backup may be the only way back. It then stops and stays as it is.
#pragma once

#include <optional>

#include "tools/lib/client/find_leader.h"
#include "tools/lib/log_copy/older_records.h"
#include "tools/server/monitor/http_settings.h"

namespace hayward::tools::recovery {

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
};

// With `follow`, SIGTERM or SIGINT makes it return, or ends the process with exit_ok if nothing is being written.
void back_up(const BackupOptions& options);

}  // namespace hayward::tools::recovery
