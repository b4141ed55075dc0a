// Makes the SASL mechanism OAUTHBEARER from the settings of a listener, or from the settings of our connections to
// other controllers. Owner: the server. Runs at start-up.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "net/sasl/mechanism.h"
#include "tools/server/config/security/sasl_settings.h"

namespace hayward::tools {

// If the settings name an identity provider, this call waits until the provider's keys have been read.
std::expected<std::shared_ptr<const net::sasl::ServerMechanism>, std::string> make_oauth_server(
    const config::SaslMechanism& mechanism, const config::OauthSettings& settings);
std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_oauth_client(
    const config::SaslMechanism& mechanism, const config::OauthSettings& settings);

}  // namespace hayward::tools
