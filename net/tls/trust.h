// Decides whether the certificate of a peer is accepted, with the same result as Java.
//
// OpenSSL builds the chain, and checks its signatures, dates and constraints. Some of its objections
// are overruled, because Java does not have them. Then the finished chain must pass the checks that only Java has,
// and that of the revocation lists.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "net/tls/algorithm_rules.h"
#include "net/tls/identity.h"

namespace hayward::net::tls {

struct TrustRules {
  AlgorithmRules algorithms;
  AlgorithmRules for_trusted_keys;  // Java does not apply jdk.tls.disabledAlgorithms to a trusted authority
  int max_chain_length = 0;
  bool verify_host_name = true;  // the application data of a client's SSL object is its host, a std::string
  bool public_authorities = false;
  std::shared_ptr<const CurrentRevocations> revocations{};  // may be null
  StorePtr store{};                                         // the trusted certificates; set_trust() makes it
};

std::expected<void, std::string> set_trust(SSL_CTX* context, const Identity& identity, TrustRules& rules);
// The trusted certificates with which OpenSSL would complete the chain of `own` in every handshake. Empty if one of
// them has the name of another, because the choice then depends on the date. Call this after set_trust().
std::vector<CertificatePtr> lasting_issuers(X509* own, const TrustRules& rules);
// `rules` must live until this is called again with null. Without rules, `ssl` accepts no certificate.
[[nodiscard]] bool use_trust(SSL* ssl, TrustRules* rules);

}  // namespace hayward::net::tls
