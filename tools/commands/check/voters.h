// Logs in to the other voters as this node would, and asks the leader whether the quorum can spare this node now.
#pragma once

#include "tools/commands/check/directory.h"
#include "tools/lib/client/client_security.h"

namespace hayward::tools::check {

void check_voters(const config::ServerConfig& settings, const Stored& stored, const ClientSecurity& security,
                  int timeout_ms, Findings& findings);

}  // namespace hayward::tools::check
