// Makes HTTPS requests obey the algorithms that the security properties of the JVM disable. In Java, these hold for
// every TLS connection of the process, so also for those to an identity provider or to Kubernetes.
// Runs at start-up; the restriction runs on the thread of each request.
#pragma once

#include <expected>
#include <string>

#include "net/system/http_client/http_access.h"

namespace hayward::config {

// Call this after `access.authorities` is set. It changes nothing if no algorithm is disabled. The error names the rule
// that is not understood.
std::expected<void, std::string> restrict_https(net::HttpAccess& access);

}  // namespace hayward::config
