// TlsSettings: the TLS settings of a listener, or of the connections to other controllers (Kafka's ssl.* settings).
// Owner: ConnectionSecurity. Any shard may read it.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "tools/server/config/secret.h"
#include "tools/server/config/security/jvm_security.h"
#include "tools/server/config/security/listener_values.h"
#include "tools/server/config/security/principal_mapping.h"

namespace hayward::config {

// The comment at each field names its setting, without "ssl.". At most one of `location` and `key` is set.
struct KeyStoreSettings {
  // keystore.type: PEM, JKS or PKCS12. JKS and PKCS12 have the same effect, because the content of the file shows its
  // format.
  std::string type;
  std::optional<std::string> location;      // keystore.location
  std::optional<Secret> password;           // keystore.password; must not be set for the type PEM
  std::optional<Secret> key_password;       // key.password
  std::optional<Secret> key;                // keystore.key, as PEM text
  std::optional<Secret> certificate_chain;  // keystore.certificate.chain, as PEM text; set together with `key`
};

// At most one of `location` and `certificates` is set. If both are missing, load_identity() uses Java's default: the
// trust store that a JVM option names, or else the public certificate authorities.
struct TrustStoreSettings {
  std::string type;                     // truststore.type
  std::optional<std::string> location;  // truststore.location
  std::optional<Secret> password;       // truststore.password; without it, the content is not verified
  std::optional<Secret> certificates;   // truststore.certificates, as PEM text
};

enum class ClientAuthentication { none, requested, required };

struct TlsSettings {
  std::optional<KeyStoreSettings> key_store;  // nullopt: every handshake with a client fails
  TrustStoreSettings trust_store;
  std::string protocol;                        // the setting `protocol`: it is checked, but has no other effect
  std::vector<std::string> enabled_protocols;  // enabled.protocols, e.g. TLSv1.2
  std::vector<std::string> cipher_suites;      // cipher.suites, in Java's names; empty: every usable suite
  ClientAuthentication client_authentication = ClientAuthentication::none;  // client.auth
  bool verify_host_name = true;      // for outgoing connections; false if endpoint.identification.algorithm is empty
  PrincipalMapping principal_names;  // principal.mapping.rules; only used without SASL
  bool allow_dn_changes = false;     // allow.dn.changes: a renewed certificate may have another subject
  bool allow_san_changes = false;    // allow.san.changes: a renewed certificate may lack host names of the old one
  bool pkix_key_manager = false;     // keymanager.algorithm is PKIX, which chooses keys in another way than SunX509

  std::optional<std::string> revocation_lists;  // hayward.ssl.crl.location
  JvmTlsRules jvm_server;
  JvmTlsRules jvm_client;
};

// `with_sasl`: the listener's protocol is SASL_SSL. For this protocol, Kafka reads ssl.client.auth only with the
// listener's prefix, and ignores ssl.principal.mapping.rules. The error text is the same as in Kafka.
std::expected<TlsSettings, std::string> read_tls_settings(const ListenerValues& values, bool with_sasl);

}  // namespace hayward::config
