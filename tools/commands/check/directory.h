// Recovers and replays the log directory of a node in memory, with the code of a real start, while its controller may
// be writing to it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/commands/check/findings.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::check {

// What the other checks need from the directory. A field is empty if the directory does not have it or is unreadable.
struct Stored {
  bool is_replayed = false;
  std::string cluster_id;
  std::vector<core::Voter> voters;
  Properties node_settings;  // those that were changed at run time, such as a new key store
};

// Also tries the brokers that the log names, for at most `brokers_ms` (brokers.h).
Stored check_directory(const config::ServerConfig& settings, std::optional<int> brokers_ms, Findings& findings);

}  // namespace hayward::tools::check
