#include "tools/server/security/key_store/tls_context.h"

#include "tools/server/security/key_store/fips_mode.h"
#include "tools/server/security/key_store/identity.h"

namespace hayward::key_store {
namespace {

using net::tls::ClientCertificate;

ClientCertificate to_client_certificate(config::ClientAuthentication authentication) {
  switch (authentication) {
    case config::ClientAuthentication::none: return ClientCertificate::none;
    case config::ClientAuthentication::requested: return ClientCertificate::requested;
    case config::ClientAuthentication::required: return ClientCertificate::required;
  }
  return ClientCertificate::required;
}

}  // namespace

std::expected<std::shared_ptr<const net::tls::TlsContext>, std::string> load_tls_context(
    const config::TlsSettings& settings, net::tls::Role role) {
  const auto identity = load_identity(settings);
  if (!identity) return std::unexpected(identity.error());
  return make_tls_context(*identity, settings, role);
}

std::expected<std::shared_ptr<const net::tls::TlsContext>, std::string> make_tls_context(
    const net::tls::Identity& identity, const config::TlsSettings& settings, net::tls::Role role) {
  const config::JvmTlsRules& jvm = role == net::tls::Role::server ? settings.jvm_server : settings.jvm_client;
  const std::string forbidden = forbidden_by_fips_mode();
  auto context = net::tls::TlsContext::make(
      identity, {.role = role,
                 .protocols = settings.enabled_protocols.empty() ? jvm.protocols : settings.enabled_protocols,
                 .cipher_suites = settings.cipher_suites.empty() ? jvm.cipher_suites : settings.cipher_suites,
                 .client_certificate = to_client_certificate(settings.client_authentication),
                 .verify_host_name = settings.verify_host_name,
                 .choose_key_by_server_name = settings.pkix_key_manager,
                 .disabled_algorithms = forbidden + jvm.disabled_algorithms,
                 .disabled_in_certificates = jvm.disabled_in_certificates,
                 .groups = jvm.groups,
                 .dh_bits = jvm.dh_bits,
                 .max_chain_length = jvm.max_chain_length});
  if (context || forbidden.empty()) return context;
  return std::unexpected(context.error() + ". FIPS mode adds " + forbidden +
                         "to jdk.tls.disabledAlgorithms. Use other algorithms, or turn the mode off with "
                         "FIPS_MODE=disabled and in the configuration of OpenSSL");
}

}  // namespace hayward::key_store
