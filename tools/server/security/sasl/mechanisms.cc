#include "tools/server/security/sasl/mechanisms.h"

#include <map>
#include <utility>

#include "net/sasl/plain.h"
#include "net/sasl/scram.h"
#include "tools/server/config/text.h"
#include "tools/server/security/sasl/kerberos_mechanism.h"
#include "tools/server/security/sasl/oauth_mechanism.h"

namespace hayward::tools {
namespace {

using config::SaslMechanism;
using config::SaslSettings;

// Each user is a JAAS option such as user_alice="PASSWORD".
// As in Kafka, these options count only if the login module is PlainLoginModule.
std::shared_ptr<const net::sasl::ServerMechanism> make_plain_server(const SaslMechanism& mechanism) {
  constexpr std::string_view prefix = "user_";
  std::map<std::string, std::string, std::less<>> passwords;
  const bool has_users = mechanism.login.module == "org.apache.kafka.common.security.plain.PlainLoginModule";
  for (const auto& [option, value] : mechanism.login.options) {
    if (has_users && option.starts_with(prefix)) passwords[option.substr(prefix.size())] = value.reveal();
  }
  return std::make_shared<net::sasl::PlainServer>(std::move(passwords));
}

std::string option_text(const SaslMechanism& mechanism, std::string_view name) {
  const config::Secret* option = mechanism.login.option(name);
  return option == nullptr ? "" : option->reveal();
}

std::optional<Hash> scram_hash(std::string_view mechanism) {
  if (mechanism == "SCRAM-SHA-256") return Hash::sha256;
  if (mechanism == "SCRAM-SHA-512") return Hash::sha512;
  return std::nullopt;
}

std::expected<std::shared_ptr<const net::sasl::LoginRules>, std::string> make_login_rules(const SaslSettings& settings,
                                                                                          const LoginData& data) {
  auto mechanisms = make_server_mechanisms(settings, data);
  if (!mechanisms) return std::unexpected(mechanisms.error());
  auto rules = std::make_shared<net::sasl::LoginRules>();
  rules->max_request_bytes = settings.max_receive_size;
  rules->failure_delay_ms = data.failure_delay_ms;
  for (std::size_t i = 0; i < mechanisms->size(); ++i) {
    rules->offers.push_back({std::move((*mechanisms)[i]), settings.mechanisms[i].max_reauth_ms});
  }
  return rules;
}

}  // namespace

std::expected<ServerMechanisms, std::string> make_server_mechanisms(const SaslSettings& settings,
                                                                    const LoginData& data) {
  ServerMechanisms mechanisms;
  for (const SaslMechanism& mechanism : settings.mechanisms) {
    if (mechanism.name == "PLAIN") {
      mechanisms.push_back(make_plain_server(mechanism));
    } else if (const auto hash = scram_hash(mechanism.name)) {
      mechanisms.push_back(std::make_shared<net::sasl::ScramServer>(*hash, data.store, data.token_key));
    } else if (mechanism.name == "OAUTHBEARER" || mechanism.name == "GSSAPI") {
      auto made = mechanism.name == "GSSAPI" ? make_kerberos_server(mechanism, settings.kerberos)
                                             : make_oauth_server(mechanism, settings.oauth);
      if (!made) return std::unexpected(made.error());
      mechanisms.push_back(std::move(*made));
    } else {
      return std::unexpected(config::why_unsupported(mechanism.name));
    }
  }
  return mechanisms;
}

std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_client_mechanism(
    const SaslSettings& settings) {
  const SaslMechanism& mechanism = settings.mechanisms.front();
  const std::string user = option_text(mechanism, "username");
  const std::string password = option_text(mechanism, "password");
  if (mechanism.name == "PLAIN") return std::make_shared<net::sasl::PlainClient>(user, password);
  if (const auto hash = scram_hash(mechanism.name)) {
    const bool is_token = config::lower(option_text(mechanism, "tokenauth")) == "true";
    return std::make_shared<net::sasl::ScramClient>(*hash, user, password, is_token);
  }
  if (mechanism.name == "OAUTHBEARER") return make_oauth_client(mechanism, settings.oauth);
  if (mechanism.name == "GSSAPI") return make_kerberos_client(mechanism, settings.kerberos);
  return std::unexpected(config::why_unsupported(mechanism.name));
}

std::expected<ListenerSecurities, std::string> secure_listeners(const config::SecuritySettings& settings,
                                                                const key_store::Certificates& certificates,
                                                                const LoginData& data) {
  ListenerSecurities securities;
  for (const config::ConnectionSecurity& listener : settings.listeners) {
    auto& security = securities[listener.listener];
    security = certificates.find(listener.listener);
    if (!listener.sasl) continue;
    auto rules = make_login_rules(*listener.sasl, data);
    if (!rules) return std::unexpected("listener " + listener.listener + ": " + rules.error());
    auto with_logins = security == nullptr ? std::make_shared<net::ListenerSecurity>()
                                           : std::make_shared<net::ListenerSecurity>(*security);
    with_logins->name = listener.listener;
    with_logins->sasl = std::move(*rules);
    security = std::move(with_logins);
  }
  return securities;
}

}  // namespace hayward::tools
