// Carries out the plan of `hayward recover`.
#pragma once

#include "tools/commands/recovery/plan.h"

namespace hayward::tools::recovery {

// Refuses if anything accepts connections at an address of the plan. A controller that hangs or rejects our login may
// still lead, and one that does not lead may win an election in the next moment. Only a leader counts at the addresses
// `assumed_down`. `security_file` is as for --command-config.
// With `accept_leader`, a quorum that has a leader is not refused, and the result is then false.
bool check_controllers_stopped(const Plan& plan, const std::vector<std::string>& assumed_down,
                               const std::string& security_file, bool accept_leader = false);

// Refuses one of the node's log directories if a log must not be installed there. Returns its meta.properties.
std::optional<log::MetaProperties> check_log_directory(const fs::path& directory, const config::ServerConfig& config);

// The caller holds the lock of the metadata directory.
void install(const Plan& plan, const config::ServerConfig& config);

// The directory for the folders that a recovery makes beside the log. A broker would not start with them in its own.
fs::path work_directory(const config::ServerConfig& config);

}  // namespace hayward::tools::recovery
