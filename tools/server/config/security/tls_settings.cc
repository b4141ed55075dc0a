#include "tools/server/config/security/tls_settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "tools/server/config/security/plugins.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view pem = "PEM";

// PEM must be in upper case. The case of the other types does not matter.
bool is_known_store_type(std::string_view type) {
  const std::string name = lower(type);
  return type == pem || name == "jks" || name == "pkcs12";
}

std::unexpected<std::string> unknown_type(std::string_view store, const std::string& location, std::string_view type) {
  return std::unexpected("Failed to load SSL " + std::string(store) + " " + location + " of type " + std::string(type) +
                         ": expected JKS, PKCS12 or PEM");
}

std::expected<std::optional<KeyStoreSettings>, std::string> read_key_store(const ListenerValues& values) {
  KeyStoreSettings store{values.text("ssl.keystore.type"),       values.find("ssl.keystore.location"),
                         values.secret("ssl.keystore.password"), values.secret("ssl.key.password"),
                         values.secret("ssl.keystore.key"),      values.secret("ssl.keystore.certificate.chain")};
  if (store.key) {
    if (store.type != pem) {
      return std::unexpected("SSL private key can be specified only for PEM, but key store type is " + store.type +
                             ".");
    }
    if (!store.certificate_chain)
      return std::unexpected("SSL private key is specified, but certificate chain is not specified.");
    if (store.location) return std::unexpected("Both SSL key store location and separate private key are specified.");
  } else if (store.certificate_chain) {
    return std::unexpected("SSL certificate chain is specified, but private key is not specified");
  }
  if (store.type == pem && (store.key || store.location)) {
    if (store.password) {
      return std::unexpected(
          "SSL key store password cannot be specified with PEM format, only key password may be specified.");
    }
    return store;
  }
  if (!store.location && store.password)
    return std::unexpected("SSL key store is not specified, but key store password is specified.");
  if (!store.location) return std::nullopt;
  if (!store.password) return std::unexpected("SSL key store is specified, but key store password is not specified.");
  if (!is_known_store_type(store.type)) return unknown_type("keystore", *store.location, store.type);
  return store;
}

std::expected<TrustStoreSettings, std::string> read_trust_store(const ListenerValues& values) {
  TrustStoreSettings store{values.text("ssl.truststore.type"), values.find("ssl.truststore.location"),
                           values.secret("ssl.truststore.password"), values.secret("ssl.truststore.certificates")};
  if (store.certificates) {
    if (store.type != pem) {
      return std::unexpected("SSL trust store certs can be specified only for PEM, but trust store type is " +
                             store.type + ".");
    }
    if (store.location)
      return std::unexpected("Both SSL trust store location and separate trust certificates are specified.");
  }
  if (store.type == pem && (store.certificates || store.location)) {
    if (store.password) return std::unexpected("SSL trust store password cannot be specified for PEM format.");
    return store;
  }
  if (!store.location && store.password)
    return std::unexpected("SSL trust store is not specified, but trust store password is specified.");
  if (store.location && !is_known_store_type(store.type))
    return unknown_type("truststore", *store.location, store.type);
  return store;
}

ClientAuthentication read_client_authentication(const ListenerValues& values, bool with_sasl) {
  const std::string value =
      with_sasl ? values.find_prefixed("ssl.client.auth").value_or("none") : values.text("ssl.client.auth");
  if (value == "required") return ClientAuthentication::required;
  return value == "requested" ? ClientAuthentication::requested : ClientAuthentication::none;
}

std::expected<void, std::string> check_protocol(const std::string& protocol) {
  constexpr std::array<std::string_view, 7> known = {"tls", "tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3", "ssl", "sslv3"};
  if (std::ranges::find(known, lower(protocol)) != known.end()) return {};
  return std::unexpected(protocol + " SSLContext not available");
}

std::expected<void, std::string> check_trust_manager(const ListenerValues& values) {
  constexpr std::string_view key = "ssl.trustmanager.algorithm";
  constexpr std::array<std::string_view, 5> of_java = {"pkix", "sunpkix", "x509", "x.509", "sunx509"};
  if (std::ranges::find(of_java, lower(values.text(key))) != of_java.end()) return {};
  return check_plugin(key, values.find(key));
}

}  // namespace

std::expected<TlsSettings, std::string> read_tls_settings(const ListenerValues& values, bool with_sasl) {
  TlsSettings tls;
  if (!with_sasl) {
    auto names = PrincipalMapping::parse(values.text("ssl.principal.mapping.rules"));
    if (!names) return std::unexpected(names.error());
    tls.principal_names = std::move(*names);
  }
  for (const std::string_view key : {"ssl.engine.factory.class", "security.providers"}) {
    if (const auto known = check_plugin(key, values.find(key)); !known) return std::unexpected(known.error());
  }
  if (const auto known = check_trust_manager(values); !known) return std::unexpected(known.error());
  auto key_store = read_key_store(values);
  if (!key_store) return std::unexpected(key_store.error());
  tls.key_store = std::move(*key_store);
  auto trust_store = read_trust_store(values);
  if (!trust_store) return std::unexpected(trust_store.error());
  tls.trust_store = std::move(*trust_store);
  tls.protocol = values.text("ssl.protocol");
  if (const auto protocol = check_protocol(tls.protocol); !protocol) return std::unexpected(protocol.error());
  tls.enabled_protocols = values.list("ssl.enabled.protocols");
  tls.cipher_suites = values.list("ssl.cipher.suites");
  tls.client_authentication = read_client_authentication(values, with_sasl);
  tls.verify_host_name = !values.text("ssl.endpoint.identification.algorithm").empty();
  tls.allow_dn_changes = values.boolean("ssl.allow.dn.changes");
  tls.allow_san_changes = values.boolean("ssl.allow.san.changes");
  const std::string key_manager = lower(values.text("ssl.keymanager.algorithm"));
  tls.pkix_key_manager = key_manager == "pkix" || key_manager == "newsunx509";
  if (std::string path = values.text("hayward.ssl.crl.location"); !path.empty()) tls.revocation_lists = std::move(path);
  const JvmSecurity jvm = JvmSecurity::of_process();
  tls.jvm_server = jvm.tls_rules("server");
  tls.jvm_client = jvm.tls_rules("client");
  return tls;
}

}  // namespace hayward::config
