#include "tools/server/security/sasl/kerberos_mechanism.h"

#include <cstdlib>
#include <utility>

#include "net/sasl/kerberos/gssapi.h"
#include "tools/server/config/security/jaas_of_process.h"
#include "tools/server/config/security/kerberos_names.h"
#include "tools/server/config/text.h"

namespace hayward::tools {
namespace {

net::sasl::KerberosAccount account_of(const config::SaslMechanism& mechanism) {
  const auto option = [&](std::string_view name) {
    const config::Secret* value = mechanism.login.option(name);
    return value == nullptr ? "" : value->reveal();
  };
  // Java gets the path of krb5.conf from the property java.security.krb5.conf. libkrb5 gets it from the environment
  // variable KRB5_CONFIG, so copy the path there.
  const std::string config = config::find_java_property("java.security.krb5.conf");
  if (!config.empty()) setenv("KRB5_CONFIG", config.c_str(), 0);
  // Java accepts the prefix "file:" in any case, but libkrb5 only in upper case.
  const auto path = [&](std::string_view name) {
    const std::string value = option(name);
    return config::lower(value).starts_with("file:") ? value.substr(5) : value;
  };
  net::sasl::KerberosAccount account{.principal = option("principal"), .key_tab = path("keyTab")};
  if (account.principal.empty()) account.principal = config::find_java_property("sun.security.krb5.principal");
  if (config::lower(option("useTicketCache")) == "true") account.ticket_cache = path("ticketCache");
  return account;
}

}  // namespace

std::expected<std::shared_ptr<const net::sasl::ServerMechanism>, std::string> make_kerberos_server(
    const config::SaslMechanism& mechanism, const config::KerberosSettings& settings) {
  const auto account = account_of(mechanism);
  auto realm = net::sasl::default_kerberos_realm();
  if (!realm) return std::unexpected("GSSAPI: " + realm.error());
  auto names = config::KerberosNames::parse(settings.principal_to_local_rules, std::move(*realm));
  if (!names) return std::unexpected("sasl.kerberos.principal.to.local.rules: " + names.error());
  auto server = net::sasl::make_gssapi_server(
      account, [names = std::move(*names)](const std::string& principal) { return names.apply(principal); });
  if (!server) return std::unexpected("GSSAPI: " + account.principal + ": " + server.error());
  return std::move(*server);
}

std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_kerberos_client(
    const config::SaslMechanism& mechanism, const config::KerberosSettings& settings) {
  auto client = net::sasl::make_gssapi_client(account_of(mechanism), settings.service_name);
  if (!client) return std::unexpected("GSSAPI: " + client.error());
  return std::move(*client);
}

}  // namespace hayward::tools
