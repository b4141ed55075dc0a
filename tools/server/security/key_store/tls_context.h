// Makes the TLS context of a listener, or of our own connections, from its settings.
// Owner: tools/server/security/key_store. Runs on any thread.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "net/tls/context.h"
#include "tools/server/config/security/tls_settings.h"

namespace hayward::key_store {

// Reads the key store and the trust store. The error names the file and the reason.
std::expected<std::shared_ptr<const net::tls::TlsContext>, std::string> load_tls_context(
    const config::TlsSettings& settings, net::tls::Role role);

// `identity` comes from load_identity(). The error names the setting and the reason.
std::expected<std::shared_ptr<const net::tls::TlsContext>, std::string> make_tls_context(
    const net::tls::Identity& identity, const config::TlsSettings& settings, net::tls::Role role);

}  // namespace hayward::key_store
