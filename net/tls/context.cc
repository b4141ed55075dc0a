#include "net/tls/context.h"

#include <utility>

#include "net/tls/algorithms.h"
#include "net/tls/trust.h"
#include "schemas/runtime/assert.h"

namespace hayward::net::tls {
namespace {

// Like Java, this node always refuses these in certificates. "unknown" includes MD5.
constexpr const char* weak_in_certificates =
    "unknown, RSA keySize < 1024, RSASSA-PSS keySize < 1024, DSA keySize < 1024, ";

std::expected<std::vector<KeyEntry>, std::string> usable_keys(const Identity& identity, const AlgorithmRules& rules) {
  std::vector<KeyEntry> keys;
  for (const KeyEntry* entry : identity.entries()) {
    if (X509_check_private_key(entry->chain.front().get(), entry->key.get()) != 1)
      return std::unexpected("the private key and the certificate do not belong together: " + take_error());
    if (rules.permit(use_of_key(entry->key.get()))) keys.push_back(entry->copy());
  }
  if (keys.empty() && identity.key != nullptr)
    return std::unexpected("jdk.tls.disabledAlgorithms forbids every key of the key store");
  return keys;
}

std::vector<CertificatePtr> issuers_to_send(const KeyEntry& entry, const TrustRules& trust) {
  if (entry.chain.size() == 1) return lasting_issuers(entry.chain.front().get(), trust);
  std::vector<CertificatePtr> issuers = share(entry.chain);
  issuers.erase(issuers.begin());
  return issuers;
}

int verify_mode(const ContextOptions& options) {
  if (options.role == Role::client) return SSL_VERIFY_PEER;
  switch (options.client_certificate) {
    case ClientCertificate::none: return SSL_VERIFY_NONE;
    case ClientCertificate::requested: return SSL_VERIFY_PEER;
    case ClientCertificate::required: return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  return SSL_VERIFY_PEER;
}

std::expected<void, std::string> set_handshake(SSL_CTX* context, const Identity& identity,
                                               const ContextOptions& options) {
  constexpr auto wanted =
      SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_NO_COMPRESSION;
  // Without a session id context, OpenSSL refuses to resume a session that has a client certificate.
  static constexpr unsigned char session_id[] = "hayward";
  if ((SSL_CTX_set_options(context, wanted) & wanted) != wanted ||
      (SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS) & SSL_MODE_RELEASE_BUFFERS) == 0 ||
      SSL_CTX_set_session_id_context(context, session_id, sizeof(session_id) - 1) != 1) {
    return refused_option("the options of handshakes");
  }
  SSL_CTX_set_verify(context, verify_mode(options), nullptr);
  if (options.role == Role::client) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    return {};
  }
  // One ticket is enough to resume a session. OpenSSL decodes the client's certificate again for each, which is slow.
  if (SSL_CTX_set_num_tickets(context, 1) != 1) return refused_option("the number of session tickets");
  // The server sends the list of trusted authorities to the client. A Java client sends its certificate only if the
  // list contains the issuer.
  for (const CertificatePtr& trusted : identity.trusted)
    if (SSL_CTX_add1_to_CA_list(context, trusted.get()) != 1) return refused_option("the name of an authority");
  return {};
}

}  // namespace

struct TlsContext::Rules {
  AlgorithmRules algorithms;
  TrustRules trust;
  KeyChoice choice;
};

const std::vector<KeyEntry>& TlsContext::keys() const { return rules_->choice.keys; }

SslPtr TlsContext::begin_handshake() const {
  SslPtr ssl(SSL_new(context_.get()));
  const bool has_trust = ssl != nullptr && use_trust(ssl.get(), &rules_->trust);
  HAYWARD_ASSERT(has_trust, "OpenSSL has memory");
  use_key_choice(ssl.get(), &rules_->choice);
  return ssl;
}

void TlsContext::end_handshake(SSL* ssl) {
  const bool is_returned = use_trust(ssl, nullptr);
  HAYWARD_ASSERT(is_returned, "clearing a pointer needs no memory");
  use_key_choice(ssl, nullptr);
  SSL_set0_security_ex_data(ssl, nullptr);  // see set_algorithms()
}

std::expected<std::shared_ptr<const TlsContext>, std::string> TlsContext::make(const Identity& identity,
                                                                               const ContextOptions& options) {
  forget_errors();
  auto algorithms = AlgorithmRules::parse(options.disabled_algorithms);
  if (!algorithms) return std::unexpected("jdk.tls.disabledAlgorithms: " + algorithms.error());
  const auto in_certificates = AlgorithmRules::parse(weak_in_certificates + options.disabled_in_certificates);
  if (!in_certificates) return std::unexpected("jdk.certpath.disabledAlgorithms: " + in_certificates.error());
  auto own_keys = usable_keys(identity, *algorithms);
  if (!own_keys) return std::unexpected(own_keys.error());
  auto rules = std::make_shared<Rules>(
      Rules{std::move(*algorithms),
            {*in_certificates, *in_certificates, options.max_chain_length, options.verify_host_name,
             identity.trust_public_authorities, identity.revocations},
            {std::move(*own_keys), share(identity.trusted), options.choose_key_by_server_name}});
  rules->trust.algorithms.add(rules->algorithms);

  ContextPtr context(SSL_CTX_new(options.role == Role::server ? TLS_server_method() : TLS_client_method()));
  if (context == nullptr) return std::unexpected("OpenSSL: " + take_error());
  if (auto set = set_algorithms(context.get(), options, rules->algorithms); !set) return std::unexpected(set.error());
  if (auto set = set_handshake(context.get(), identity, options); !set) return std::unexpected(set.error());
  if (auto set = set_trust(context.get(), identity, rules->trust); !set) return std::unexpected(set.error());
  for (const KeyEntry& entry : rules->choice.keys)
    rules->choice.issuers.push_back(issuers_to_send(entry, rules->trust));
  std::shared_ptr<TlsContext> made(new TlsContext(std::move(context), options));
  made->rules_ = std::move(rules);
  return made;
}

}  // namespace hayward::net::tls
