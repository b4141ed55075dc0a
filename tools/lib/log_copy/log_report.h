// A command that reads the log makes a controller's report itself. core::add_metadata() fills in what the log says.
#pragma once

#include "engine/core/node/report.h"
#include "tools/server/monitor/quorum/view.h"

namespace hayward::tools::recovery {

// Fills in what the leader says about the quorum.
void add_quorum_view(const QuorumView& view, core::Report& values);

}  // namespace hayward::tools::recovery
