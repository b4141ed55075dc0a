// The two ways to run `hayward watch`. Each prints the report at its end.
#pragma once

#include "tools/lib/log_copy/backup.h"

namespace hayward::tools::watch {

// Returns the exit code. Throws Stop if the log cannot be replayed.
int judge_copy(const recovery::Copy& copy, bool json);

// Ends the process at SIGINT, SIGTERM or SIGHUP. Throws Stop if it cannot begin.
[[noreturn]] void watch_cluster(const recovery::BackupOptions& source, std::uint16_t port, bool json);

}  // namespace hayward::tools::watch
