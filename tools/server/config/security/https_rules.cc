// See https_rules.h.
#include "tools/server/config/security/https_rules.h"

#include <memory>

#include "net/tls/algorithms.h"
#include "tools/server/config/security/jvm_security.h"

namespace hayward::config {
namespace {

struct HttpsRules {
  net::tls::AlgorithmRules in_handshakes;
  net::tls::AlgorithmRules in_certificates;  // both lists
  net::tls::AlgorithmRules in_trusted_keys;  // only that of jdk.certpath.disabledAlgorithms
  bool public_authorities = false;
};

// libcurl has chosen the authorities and checks the name of the host, so only the algorithms are added here.
int verify_https_chain(X509_STORE_CTX* verification, void* data) {
  if (X509_verify_cert(verification) != 1) return 0;
  const auto& rules = *static_cast<const HttpsRules*>(data);
  const auto permit = [&](const net::tls::AlgorithmRules& list, net::tls::AlgorithmUse use) {
    use.usages.emplace_back("TLSServer");
    use.by_public_authority = rules.public_authorities;
    return list.permit(use);
  };
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(verification);
  for (int depth = 0; depth < sk_X509_num(chain); ++depth) {
    X509* certificate = sk_X509_value(chain, depth);
    const bool is_trusted = depth + 1 == sk_X509_num(chain);
    int error = X509_V_OK;
    if (!permit(is_trusted && depth > 0 ? rules.in_trusted_keys : rules.in_certificates,
                net::tls::use_of_key(X509_get0_pubkey(certificate))))
      error = depth == 0 ? X509_V_ERR_EE_KEY_TOO_SMALL : X509_V_ERR_CA_KEY_TOO_SMALL;
    else if (!is_trusted && !permit(rules.in_certificates, net::tls::use_of_signature(certificate)))
      error = X509_V_ERR_CA_MD_TOO_WEAK;
    if (error == X509_V_OK) continue;
    X509_STORE_CTX_set_error(verification, error);
    return 0;
  }
  return 1;
}

}  // namespace

std::expected<void, std::string> restrict_https(net::HttpAccess& access) {
  const JvmTlsRules jvm = JvmSecurity::of_process().tls_rules("client");
  if (jvm.disabled_algorithms.empty() && jvm.disabled_in_certificates.empty()) return {};
  const auto of_tls = net::tls::AlgorithmRules::parse(jvm.disabled_algorithms);
  if (!of_tls) return std::unexpected("jdk.tls.disabledAlgorithms: " + of_tls.error());
  const auto of_paths = net::tls::AlgorithmRules::parse(jvm.disabled_in_certificates);
  if (!of_paths) return std::unexpected("jdk.certpath.disabledAlgorithms: " + of_paths.error());
  auto rules = std::make_shared<HttpsRules>(HttpsRules{*of_tls, *of_paths, *of_paths, !access.authorities});
  rules->in_certificates.add(*of_tls);
  access.restrict_tls = [rules](SSL_CTX* context) {
    // The system's level stays, so that the rules accept no certificate that is refused without them.
    const int level = SSL_CTX_get_security_level(context);
    const auto set = net::tls::set_algorithms(context, {.role = net::tls::Role::client}, rules->in_handshakes);
    SSL_CTX_set_security_level(context, level);
    SSL_CTX_set_cert_verify_callback(context, verify_https_chain, rules.get());
    return set.has_value();
  };
  return {};
}

}  // namespace hayward::config
