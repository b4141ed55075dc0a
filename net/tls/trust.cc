#include "net/tls/trust.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "net/tls/certificate_checks.h"
#include "net/tls/current_revocations.h"

namespace hayward::net::tls {
namespace {

bool is_trust_anchor(X509_STORE_CTX* verification, const X509* certificate) {
  X509_STORE* store = X509_STORE_CTX_get0_store(verification);
  STACK_OF(X509_OBJECT)* objects = X509_STORE_get0_objects(store);
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    const X509* trusted = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (trusted != nullptr && X509_cmp(trusted, certificate) == 0) return true;
  }
  return false;
}

bool is_namesake(const X509* a, const X509* b) {
  return X509_NAME_cmp(X509_get_subject_name(a), X509_get_subject_name(b)) == 0 && X509_cmp(a, b) != 0;
}

// Whether another certificate, trusted or sent by the peer, has the same subject.
bool has_namesake(X509_STORE_CTX* verification, const X509* certificate) {
  STACK_OF(X509_OBJECT)* objects = X509_STORE_get0_objects(X509_STORE_CTX_get0_store(verification));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    const X509* trusted = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (trusted != nullptr && is_namesake(trusted, certificate)) return true;
  }
  const STACK_OF(X509)* sent = X509_STORE_CTX_get0_untrusted(verification);
  for (int i = 0; i < sk_X509_num(sent); ++i)
    if (is_namesake(sk_X509_value(sent, i), certificate)) return true;
  return false;
}

// A signature is the most expensive check, and OpenSSL checks all of a peer's chain in the end. So an earlier check is
// needed only to choose between chains. But OpenSSL sends our own chain even if a signature in it is wrong.
bool is_only_chain_of_peer(X509_STORE_CTX* verification, const X509* certificate, const X509* issuer) {
  return X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()) != nullptr &&
         !is_trust_anchor(verification, certificate) &&
         !is_trust_anchor(verification, X509_STORE_CTX_get0_cert(verification)) && !has_namesake(verification, issuer);
}

// Several trusted authorities can have the same name, for example after the renewal of an authority. Like Java, finds
// the authority that has signed the certificate. OpenSSL itself would try only the first authority with this name. If
// `issuer` was sent by the peer, the signature is not checked here, because a hostile client could cause thousands of
// such checks. OpenSSL checks the signatures of the chain later.
template <class Certificate>  // X509, which is const from OpenSSL 4 on
int is_issuer(X509_STORE_CTX* verification, Certificate* certificate, Certificate* issuer) {
  if (X509_check_issued(issuer, certificate) != X509_V_OK) return 0;
  if (!is_trust_anchor(verification, issuer) || is_only_chain_of_peer(verification, certificate, issuer)) return 1;
  ERR_set_mark();
  const bool has_signed = X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();  // otherwise SSL_get_error() would report a failure
  return has_signed ? 1 : 0;
}

// Of a trusted certificate, Java uses little more than the name and the key. For example, a cluster whose own
// certificate authority has expired still works with Kafka's controller, and it must also work here.
int overrule_objection(int accepted, X509_STORE_CTX* verification) {
  if (accepted != 0) return 1;
  X509* certificate = X509_STORE_CTX_get_current_cert(verification);
  switch (X509_STORE_CTX_get_error(verification)) {
    case X509_V_ERR_INVALID_PURPOSE: break;  // check_peer() has Java's rules instead
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
    case X509_V_ERR_PATH_LENGTH_EXCEEDED:
    case X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION:
      if (certificate == nullptr || !is_trust_anchor(verification, certificate)) return 0;
      break;
    default: return 0;
  }
  X509_STORE_CTX_set_error(verification, X509_V_OK);
  return 1;
}

bool has_unknown_critical_extension(const X509* certificate) {
  const auto known = {NID_key_usage,         NID_ext_key_usage,      NID_subject_alt_name,
                      NID_basic_constraints, NID_name_constraints,   NID_certificate_policies,
                      NID_policy_mappings,   NID_policy_constraints, NID_inhibit_any_policy};
  for (int i = 0; i < X509_get_ext_count(certificate); ++i) {
    auto* extension = X509_get_ext(certificate, i);
    const int type = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
    if (X509_EXTENSION_get_critical(extension) == 1 && std::ranges::count(known, type) == 0) return true;
  }
  return false;
}

// Returns X509_V_OK, or the reason to refuse the chain that OpenSSL has verified.
int check_chain(X509_STORE_CTX* verification, const SSL* ssl, const TrustRules& rules) {
  const auto permit = [&](AlgorithmUse use, bool is_trusted_key) {
    use.usages.emplace_back(SSL_is_server(ssl) == 1 ? "TLSClient" : "TLSServer");
    use.by_public_authority = rules.public_authorities;
    return (is_trusted_key ? rules.for_trusted_keys : rules.algorithms).permit(use);
  };
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(verification);
  for (int depth = 0; depth < sk_X509_num(chain); ++depth) {
    X509* certificate = sk_X509_value(chain, depth);
    const bool is_trusted = is_trust_anchor(verification, certificate);
    if (!permit(use_of_key(X509_get0_pubkey(certificate)), is_trusted && depth > 0))
      return depth == 0 ? X509_V_ERR_EE_KEY_TOO_SMALL : X509_V_ERR_CA_KEY_TOO_SMALL;
    if (depth > 0 && (X509_get_extension_flags(certificate) & (EXFLAG_CA | EXFLAG_V1)) == 0)
      return X509_V_ERR_INVALID_CA;
    if (is_trusted) break;
    if (!permit(use_of_signature(certificate), false)) return X509_V_ERR_CA_MD_TOO_WEAK;
    if (has_unknown_critical_extension(certificate)) return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
  }
  return X509_V_OK;
}

int check_revocations(X509_STORE_CTX* verification, const TrustRules& rules) {
  if (rules.revocations == nullptr) return X509_V_OK;
  const STACK_OF(X509)* verified = X509_STORE_CTX_get0_chain(verification);
  Revocations::Chain chain;
  for (int depth = 0; depth < sk_X509_num(verified); ++depth) chain.push_back(sk_X509_value(verified, depth));
  return rules.revocations->check(chain, std::time(nullptr));
}

KeyPurpose purpose_of_peer(const SSL* ssl) {
  if (SSL_is_server(ssl) == 1) return KeyPurpose::client;
  const SSL_CIPHER* suite = SSL_get_pending_cipher(ssl);
  return suite != nullptr && SSL_CIPHER_get_kx_nid(suite) == NID_kx_rsa ? KeyPurpose::decrypting_server
                                                                        : KeyPurpose::signing_server;
}

// If the signature is not that of a trusted authority, then the issuer is another one with the same name.
int reason_to_refuse(X509_STORE_CTX* verification) {
  const int error = X509_STORE_CTX_get_error(verification);
  const X509* issuer =
      sk_X509_value(X509_STORE_CTX_get0_chain(verification), X509_STORE_CTX_get_error_depth(verification) + 1);
  if (error == X509_V_ERR_CERT_SIGNATURE_FAILURE && issuer != nullptr && is_trust_anchor(verification, issuer))
    return X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
  return error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error;
}

int check_peer(X509_STORE_CTX* verification, const SSL* ssl, const TrustRules& rules) {
  if (sk_X509_num(X509_STORE_CTX_get0_untrusted(verification)) > rules.max_chain_length)
    return X509_V_ERR_CERT_CHAIN_TOO_LONG;
  if (X509_verify_cert(verification) != 1) return reason_to_refuse(verification);
  if (const int error = check_chain(verification, ssl, rules); error != X509_V_OK) return error;
  if (const int error = check_revocations(verification, rules); error != X509_V_OK) return error;
  X509* peer = X509_STORE_CTX_get0_cert(verification);
  if (!may_be_used_for(peer, purpose_of_peer(ssl)) && !is_trust_anchor(verification, peer))
    return X509_V_ERR_INVALID_PURPOSE;
  if (SSL_is_server(ssl) == 1 || !rules.verify_host_name) return X509_V_OK;
  const auto* host = static_cast<const std::string*>(SSL_get_app_data(ssl));
  if (host == nullptr) return X509_V_ERR_HOSTNAME_MISMATCH;
  if (is_made_for_host(peer, *host)) return X509_V_OK;
  return is_address(*host) ? X509_V_ERR_IP_ADDRESS_MISMATCH : X509_V_ERR_HOSTNAME_MISMATCH;
}

// Where an SSL object keeps the pointer to its TrustRules.
int index_of_rules() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

int verify_peer(X509_STORE_CTX* verification, void* /*unused*/) {
  const auto* ssl =
      static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* rules = static_cast<const TrustRules*>(SSL_get_ex_data(ssl, index_of_rules()));
  X509_STORE_CTX_set_verify_cb(verification, overrule_objection);
  const int error = rules == nullptr ? X509_V_ERR_APPLICATION_VERIFICATION : check_peer(verification, ssl, *rules);
  X509_STORE_CTX_set_error(verification, error);
  return error == X509_V_OK ? 1 : 0;
}

}  // namespace

std::expected<void, std::string> set_trust(SSL_CTX* context, const Identity& identity, TrustRules& rules) {
  rules.store.reset(index_of_rules() > 0 ? X509_STORE_new() : nullptr);
  X509_STORE* store = rules.store.get();
  if (store == nullptr) return refused_option("a store for trusted certificates");
  X509_STORE_set_check_issued(store, is_issuer);
  SSL_CTX_set_cert_verify_callback(context, verify_peer, nullptr);
  if (identity.trust_public_authorities && X509_STORE_set_default_paths(store) != 1)
    return refused_option("the system's certificate authorities");
  for (const CertificatePtr& trusted : identity.trusted)
    if (X509_STORE_add_cert(store, trusted.get()) != 1) return refused_option("a trusted certificate");
  // Otherwise the first handshake would sort the store while is_trust_anchor() reads it on another thread.
  sk_X509_OBJECT_sort(X509_STORE_get0_objects(store));
  // Java accepts a chain that ends at any trusted certificate, also at an intermediate authority or at the peer itself.
  // It obeys an authority that demands certificate policies, and accepts any policy.
  constexpr unsigned long flags = X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_POLICY_CHECK;
  X509_VERIFY_PARAM* parameters = SSL_CTX_get0_param(context);
  if (X509_VERIFY_PARAM_set_flags(parameters, flags) != 1 ||
      X509_VERIFY_PARAM_add0_policy(parameters, OBJ_nid2obj(NID_any_policy)) != 1)
    return refused_option("the rules for certificates");
  return {};
}

std::vector<CertificatePtr> lasting_issuers(X509* own, const TrustRules& rules) {
  const std::unique_ptr<X509_STORE_CTX, Free<X509_STORE_CTX_free>> search(X509_STORE_CTX_new());
  if (search == nullptr || X509_STORE_CTX_init(search.get(), rules.store.get(), own, nullptr) != 1) return {};
  // As in a handshake, a chain that is incomplete or expired is sent too. The peer decides about it.
  if (X509_verify_cert(search.get()) != 1) forget_errors();
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(search.get());
  std::vector<CertificatePtr> issuers;
  for (int depth = 1; depth < sk_X509_num(chain); ++depth) {
    if (has_namesake(search.get(), sk_X509_value(chain, depth))) return {};
    issuers.push_back(share(sk_X509_value(chain, depth)));
  }
  return issuers;
}

// OpenSSL also needs the trusted certificates to complete our own chain.
bool use_trust(SSL* ssl, TrustRules* rules) {
  X509_STORE* store = rules == nullptr ? nullptr : rules->store.get();
  return SSL_set_ex_data(ssl, index_of_rules(), rules) == 1 && SSL_set1_verify_cert_store(ssl, store) == 1 &&
         SSL_set1_chain_cert_store(ssl, store) == 1;
}

}  // namespace hayward::net::tls
