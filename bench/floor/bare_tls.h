// Mutual TLS with nothing but OpenSSL: TLS 1.3, its default groups and suites, and its own check of the peer's chain.
// It does not use net/tls, because it shows what that code adds.
#pragma once

#include <string>

#include "net/tls/openssl.h"
#include "schemas/runtime/bytes.h"

namespace hayward::bench {

// For both roles. `keystore` is a PEM file with a key and its certificate, and `truststore` one with the authority.
net::tls::ContextPtr bare_context(const std::string& keystore, const std::string& truststore);

// One connection. Each function appends the bytes for the peer to `out`, and returns false if the connection has
// failed.
class BareTls {
 public:
  BareTls(SSL_CTX* context, bool is_server);
  // Continues the handshake, and appends the decrypted bytes to `text`. A client begins with empty `received`.
  bool receive(Bytes received, Buffer& text, Buffer& out);
  // Only when is_ready().
  bool send(Bytes text, Buffer& out);
  bool is_ready() const { return SSL_is_init_finished(ssl_.get()) == 1; }

 private:
  void take_output(Buffer& out);

  net::tls::SslPtr ssl_;
};

}  // namespace hayward::bench
