// Makes the SASL mechanism OAUTHBEARER from the settings of a listener, or from the settings of our connections to
// other controllers. Owner: the server. Runs at start-up.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "net/sasl/mechanism.h"
#include "net/system/http_client/http_access.h"
#include "tools/server/config/security/jaas.h"
#include "tools/server/config/security/sasl_settings.h"

namespace hayward::tools {

// If the settings name an identity provider, this call waits until the provider's keys have been read.
std::expected<std::shared_ptr<const net::sasl::ServerMechanism>, std::string> make_oauth_server(
    const config::SaslMechanism& mechanism, const config::OauthSettings& settings);
std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_oauth_client(
    const config::SaslMechanism& mechanism, const config::OauthSettings& settings);

// Finds out how an identity provider is reached (provider_access.cc).
// Also fails if the JVM's options have a list of allowed URLs, and `url` is not in it.
std::expected<net::HttpAccessSource, std::string> read_provider_access(const std::string& url,
                                                                       const config::JaasLogin& login);

}  // namespace hayward::tools
