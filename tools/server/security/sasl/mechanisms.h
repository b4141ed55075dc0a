// Makes the SASL mechanisms of a listener, and of our connections to other controllers, from their settings.
// Owner: tools. Runs at start-up.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/inbound/listener_security.h"
#include "net/sasl/login_store.h"
#include "net/sasl/mechanism.h"
#include "tools/server/config/security/connection_security.h"
#include "tools/server/security/key_store/certificates.h"

namespace hayward::tools {

// What the mechanisms need besides their settings.
struct LoginData {
  std::shared_ptr<const net::sasl::LoginStore> store;
  std::optional<std::string> token_key;  // delegation.token.secret.key
  std::int64_t failure_delay_ms = 100;   // connection.failed.authentication.delay.ms
};

using ServerMechanisms = std::vector<std::shared_ptr<const net::sasl::ServerMechanism>>;

// The errors name the mechanism and the reason.
std::expected<ServerMechanisms, std::string> make_server_mechanisms(const config::SaslSettings& settings,
                                                                    const LoginData& data);
std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_client_mechanism(
    const config::SaslSettings& settings);

// The security of each listener, by the listener's name. nullptr: the listener uses PLAINTEXT.
using ListenerSecurities = std::map<std::string, std::shared_ptr<const net::ListenerSecurity>>;
// Returns the certificates of each listener, together with its rules for logins. The error names the listener.
std::expected<ListenerSecurities, std::string> secure_listeners(const config::SecuritySettings& settings,
                                                                const key_store::Certificates& certificates,
                                                                const LoginData& data);

}  // namespace hayward::tools
