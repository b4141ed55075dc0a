// The exit codes of `hayward`. `hayward --help` prints them.
// Owner: tools. Runs on the main thread.
#pragma once

namespace hayward::tools {

enum ExitCode : int {
  exit_ok = 0,
  exit_failed = 1,       // the command failed while it ran, e.g. a disk error or a missed threshold of `hayward load`
  exit_usage = 2,        // wrong arguments or configuration; nothing was done
  exit_refused = 3,      // the log directory cannot be used: not formatted, already formatted, locked or damaged
  exit_unavailable = 4,  // port in use, io_uring not available, or no controller answers
};

}  // namespace hayward::tools
