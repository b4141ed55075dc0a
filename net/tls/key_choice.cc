// Chooses among the keys of a key store, for each handshake.
//
// A store often has one key for the role of the server and one for the client, an RSA key and an EC key, or keys of an
// old and a new authority. The choice of a client decides its user name, so it follows Java's: only keys of an
// authority that the server names count, EC is better than RSA, and then the order of the store decides.
#include <openssl/x509v3.h>

#include <algorithm>
#include <tuple>

#include "net/tls/certificate_checks.h"
#include "net/tls/context.h"

namespace hayward::net::tls {
namespace {

bool has_named_authority(const SSL* ssl, const KeyEntry& entry, const KeyChoice& choice) {
  const STACK_OF(X509_NAME)* names = SSL_get0_peer_CA_list(ssl);
  const auto is_named = [&](const CertificatePtr& certificate) {
    for (int i = 0; i < sk_X509_NAME_num(names); ++i) {
      for (const X509_NAME* own : {X509_get_issuer_name(certificate.get()), X509_get_subject_name(certificate.get())})
        if (X509_NAME_cmp(sk_X509_NAME_value(names, i), own) == 0) return true;
    }
    return false;
  };
  if (sk_X509_NAME_num(names) <= 0 || std::ranges::any_of(entry.chain, is_named)) return true;
  X509* last = entry.chain.back().get();
  for (std::size_t step = 0; entry.chain.size() == 1 && step < choice.trusted.size(); ++step) {
    const auto issuer = std::ranges::find_if(choice.trusted, [&](const CertificatePtr& trusted) {
      return trusted.get() != last && X509_check_issued(trusted.get(), last) == X509_V_OK;
    });
    if (issuer == choice.trusted.end()) break;
    if (is_named(*issuer)) return true;
    last = issuer->get();
  }
  return false;
}

// Whether the peer has no reason to refuse the certificate.
bool suits_handshake(const SSL* ssl, X509* certificate, const KeyChoice& choice) {
  const bool is_server = SSL_is_server(ssl) == 1;
  const char* host = is_server && choice.by_server_name ? SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name) : nullptr;
  return may_be_used_for(certificate, is_server ? KeyPurpose::signing_server : KeyPurpose::client) &&
         X509_cmp_timeframe(nullptr, X509_get0_notBefore(certificate), X509_get0_notAfter(certificate)) == 0 &&
         (host == nullptr || is_made_for_host(certificate, host));
}

bool use_key(SSL* ssl, const KeyEntry& entry, const KeyChoice& choice) {
  if (SSL_use_cert_and_key(ssl, entry.chain.front().get(), entry.key.get(), nullptr, 1) != 1) return false;
  return std::ranges::all_of(choice.issuers[static_cast<std::size_t>(&entry - choice.keys.data())],
                             [&](const CertificatePtr& issuer) { return SSL_add1_chain_cert(ssl, issuer.get()) == 1; });
}

int choose_key(SSL* ssl, void* argument) {
  const KeyChoice& choice = *static_cast<const KeyChoice*>(argument);
  const bool is_server = SSL_is_server(ssl) == 1;
  std::vector<const KeyEntry*> keys;
  for (const KeyEntry& entry : choice.keys)
    if (is_server || has_named_authority(ssl, entry, choice)) keys.push_back(&entry);
  const auto is_unsuitable = [&](const KeyEntry* entry) {
    return !suits_handshake(ssl, entry->chain[0].get(), choice);
  };
  if (keys.size() > 1 && !std::ranges::all_of(keys, is_unsuitable)) std::erase_if(keys, is_unsuitable);
  std::ranges::sort(keys, {}, [](const KeyEntry* entry) {
    const int type = EVP_PKEY_get_base_id(entry->key.get());
    return std::tuple(type != EVP_PKEY_EC, type == EVP_PKEY_RSA_PSS, type == EVP_PKEY_RSA, entry);
  });
  // OpenSSL keeps the last key of each type, and takes the type that the peer supports. So the best key comes last.
  return std::all_of(keys.rbegin(), keys.rend(), [&](const KeyEntry* entry) { return use_key(ssl, *entry, choice); })
             ? 1
             : 0;
}

}  // namespace

void use_key_choice(SSL* ssl, KeyChoice* choice) {
  SSL_set_cert_cb(ssl, choice == nullptr ? nullptr : choose_key, choice);
}

}  // namespace hayward::net::tls
