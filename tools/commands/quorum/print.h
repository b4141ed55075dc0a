// Formats the output of `hayward quorum`, as text or as one JSON object.
// Owner: `hayward quorum`. Runs on the main thread.
#pragma once

#include <string>
#include <vector>

#include "tools/commands/quorum/history.h"
#include "tools/lib/client/controller_access.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools {

// The output of `hayward quorum status`. `history` has the newest change first and may be empty. `access` is for the
// commands that the text advises.
std::string status_text(const QuorumView& view, const std::vector<LeaderChange>& history,
                        const ControllerAccess& access = {});
std::string status_json(const QuorumView& view, const std::vector<LeaderChange>& history,
                        const std::vector<std::string>& alarms = {});

// The output of `hayward quorum replication`: one line for each replica, with its lag in records and in time.
std::string replication_text(const QuorumView& view);
std::string replication_json(const QuorumView& view);

}  // namespace hayward::tools
