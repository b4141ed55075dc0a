// Makes the SASL mechanism GSSAPI (Kerberos) for a listener, or for our connections to other controllers, from their
// settings.
// Owner: the server. Runs at start-up.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "net/sasl/mechanism.h"
#include "tools/server/config/security/sasl_settings.h"

namespace hayward::tools {

std::expected<std::shared_ptr<const net::sasl::ServerMechanism>, std::string> make_kerberos_server(
    const config::SaslMechanism& mechanism, const config::KerberosSettings& settings);
std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_kerberos_client(
    const config::SaslMechanism& mechanism, const config::KerberosSettings& settings);

}  // namespace hayward::tools
