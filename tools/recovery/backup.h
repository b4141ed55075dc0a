// Copies the metadata log of a running quorum, with the requests that brokers use.
//
// A backup takes only committed batches, so it never has to cut its log. If a leader disagrees with it, that quorum has
// lost metadata, and the backup may be the only way back. It then stops and stays as it is.
// Owner: tools. Runs on the main thread.
#pragma once

#include "tools/quorum/find_leader.h"

namespace hayward::tools::recovery {

struct BackupOptions {
  std::string directory;
  std::string cluster_id;
  LeaderSearchOptions search;
  std::int64_t segment_bytes = 64 << 20;
  bool follow = false;
  bool dry_run = false;
  bool json = false;
  bool quiet = false;          // print nothing on standard output
  bool older_records = false;  // also fetch what the leader has before its newest snapshot; only for a temporary copy
};

// With `follow`, it returns after SIGTERM or SIGINT.
void back_up(const BackupOptions& options);

}  // namespace hayward::tools::recovery
