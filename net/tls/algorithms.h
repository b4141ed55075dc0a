// Chooses the versions, cipher suites, groups and signatures that a TLS context offers: those of Java 17 or of the
// settings, without those that are disabled.
#pragma once

#include <expected>
#include <string>

#include "net/tls/algorithm_rules.h"
#include "net/tls/context.h"

namespace hayward::net::tls {

// `rules` must live until the last handshake of `context` ends.
// The error says which setting is wrong.
std::expected<void, std::string> set_algorithms(SSL_CTX* context, const ContextOptions& options, AlgorithmRules& rules);

}  // namespace hayward::net::tls
