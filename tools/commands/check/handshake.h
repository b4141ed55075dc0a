// A listener starts with any certificate, also with one that no client accepts. So this node connects to each of its
// TLS listeners in memory, as a client with its own key store and trust store.
#pragma once

#include "tools/commands/check/findings.h"
#include "tools/server/config/server_config.h"
#include "tools/server/security/key_store/certificates.h"

namespace hayward::tools::check {

void check_handshakes(const config::ServerConfig& settings, const key_store::Certificates& certificates,
                      Findings& findings);

}  // namespace hayward::tools::check
