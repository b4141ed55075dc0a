// TlsContext: the TLS settings for all connections of one listener, or for all our connections to other controllers. It
// accepts every certificate that Java accepts; the differences from OpenSSL's defaults are commented in trust.cc.
//
// A connection can outlive thousands of renewals, and OpenSSL lets it keep its SSL_CTX. So the SSL_CTX has only the
// options. The stores and rules belong to this object, which lends them to a connection for its handshake.
// Owner: shared by the handshakes that use it; never changes. Runs on any shard.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "net/tls/identity.h"

namespace hayward::net::tls {

enum class Role { server, client };
enum class ClientCertificate { none, requested, required };

struct ContextOptions {
  Role role = Role::server;
  std::vector<std::string> protocols = {"TLSv1.2", "TLSv1.3"};  // empty: both
  std::vector<std::string>
      cipher_suites{};  // standard names, for example TLS_AES_128_GCM_SHA256; empty: all usable ones
  ClientCertificate client_certificate = ClientCertificate::none;  // of a server
  bool verify_host_name = true;                                    // of a client
  bool choose_key_by_server_name = false;                          // of a server
  std::string disabled_algorithms{};                               // see AlgorithmRules
  std::string disabled_in_certificates{};
  std::vector<std::string> groups{};  // standard names, for example secp384r1; empty: the usual ones
  int dh_bits = 2048;                 // the least size of a server's key for the DHE suites
  int max_chain_length = 10;          // how many certificates the peer may send
};

// The keys among which each handshake chooses (key_choice.cc).
struct KeyChoice {
  std::vector<KeyEntry> keys;
  std::vector<CertificatePtr> trusted;  // OpenSSL completes a chain of only one certificate with these
  bool by_server_name = false;          // a server prefers a certificate for the host that the client asks for
  // For each key: the certificates to send after its own. If there are none, OpenSSL searches them in each handshake.
  std::vector<std::vector<CertificatePtr>> issuers{};
};

// `choice` must live until this is called again with null.
void use_key_choice(SSL* ssl, KeyChoice* choice);

class TlsContext {
 public:
  // The error says which setting is wrong.
  static std::expected<std::shared_ptr<const TlsContext>, std::string> make(const Identity& identity,
                                                                            const ContextOptions& options);

  const ContextOptions& options() const { return options_; }
  // Makes the SSL object of a new connection. This context must outlive it, or end_handshake() must be called.
  SslPtr begin_handshake() const;
  // Takes back what was lent. A second handshake would fail, but OpenSSL is told to allow none.
  static void end_handshake(SSL* ssl);
  SSL_CTX* handle() const { return context_.get(); }
  const std::vector<KeyEntry>& keys() const;

 private:
  struct Rules;

  TlsContext(ContextPtr context, ContextOptions options) : context_(std::move(context)), options_(std::move(options)) {}

  std::shared_ptr<Rules> rules_;  // OpenSSL passes them to our functions during each handshake
  ContextPtr context_;
  ContextOptions options_;
};

}  // namespace hayward::net::tls
