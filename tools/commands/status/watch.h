// `hayward status --watch`: shows the status again and again. A terminal is redrawn, and a pipe or a file gets one
// status after the other. Nothing in the terminal has to be restored, so signals end the command as they end any
// program.
#pragma once

#include "tools/lib/client/find_leader.h"

namespace hayward::tools::status {

// An error of a controller is shown in place of the status. Returns an ExitCode when the output cannot be written.
int watch(const LeaderSearchOptions& options, int interval_ms, bool json);

}  // namespace hayward::tools::status
