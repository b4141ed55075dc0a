// Gives a stopped voter of a static quorum a new log from the leader, while the other voters run.
//
// A static quorum knows a voter only by its id. With an empty disk, the node would forget its votes and the records
// that it has acknowledged, until it has caught up. So it gets them back before it starts: the other voters confirm the
// leader (tools/commands/recovery/confirm_leader.h), a backup copies the log once it is committed that far, and the
// copy is installed as `hayward recover` does it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/lib/client/client_security.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::recovery {

struct RefillOptions {
  std::string cluster_id;                 // empty: that of the directory, or else of the leader
  std::vector<std::string> assumed_down;  // addresses of voters that are stopped
  ClientSecurity security;
  int timeout_ms = 10000;  // for each step without progress
  bool dry_run = false;
};

struct Refilled {
  std::string cluster_id;
  NodeId leader;
  Epoch epoch;                         // of the last record
  Offset end;                          // in a dry run: the end of the leader's log
  std::optional<std::string> old_log;  // where the former log of this node is kept
};

// Throws; see stop.h. After a crash or an error, the node has its old log or the whole new one.
Refilled refill(const RefillOptions& options, const config::ServerConfig& config);

}  // namespace hayward::tools::recovery
