// Names the ACLs, configs, quotas and credentials in a log that Hayward would not obey as they are written.
// Owner: tools/check. Runs on the main thread.
#pragma once

#include "tools/check/findings.h"
#include "tools/recovery/copy.h"
#include "tools/server/config/server_config.h"

namespace hayward::tools::check {

// Throws if the files cannot be read, and then adds no finding.
void check_rules(const config::ServerConfig& settings, const recovery::Copy& copy, Findings& findings);

}  // namespace hayward::tools::check
