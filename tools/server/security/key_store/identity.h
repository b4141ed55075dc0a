// Loads the private key and the certificates for a listener, or for our own connections, as the settings say.
// Owner: tools/server/security/key_store. Runs at start-up.
#pragma once

#include <expected>
#include <string>

#include "net/tls/identity.h"
#include "tools/server/config/security/tls_settings.h"

namespace hayward::key_store {

// The error names the file, and the reason in Kafka's words.
std::expected<net::tls::Identity, std::string> load_identity(const config::TlsSettings& settings);
// The same without the revocation lists.
std::expected<net::tls::Identity, std::string> load_stores(const config::TlsSettings& settings);

}  // namespace hayward::key_store
