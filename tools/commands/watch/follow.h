// Fetches the log of a running quorum as a backup does, but keeps it only in memory.
#pragma once

#include "tools/commands/watch/watched_cluster.h"
#include "tools/lib/client/find_leader.h"

namespace hayward::tools::watch {

// Calls `on_start` when it has caught up for the first time. Until then, it gives up as other commands do. Afterwards,
// it throws Stop only if the log cannot be replayed, or if a leader has another history.
[[noreturn]] void follow(const LeaderSearchOptions& search, const std::string& cluster_id, WatchedCluster& cluster,
                         const std::function<void()>& on_start);

}  // namespace hayward::tools::watch
