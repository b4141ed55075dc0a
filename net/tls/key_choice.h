// Chooses among the keys of a key store, for each handshake.
//
// A store often has one key for the role of the server and one for the client, an RSA key and an EC key, or keys of an
// old and a new authority. The choice of a client decides its user name, so it follows Java's: only keys of an
// authority that the server names count, EC is better than RSA, and then the order of the store decides.
#pragma once

#include <vector>

#include "net/tls/identity.h"

namespace hayward::net::tls {

struct KeyChoice {
  std::vector<KeyEntry> keys;
  std::vector<CertificatePtr> trusted;  // OpenSSL completes a chain of only one certificate with these
  bool by_server_name = false;          // a server prefers a certificate for the host that the client asks for
  // For each key: the certificates to send after its own. If there are none, OpenSSL searches them in each handshake.
  std::vector<std::vector<CertificatePtr>> issuers{};
};

// `choice` must live until this is called again with null.
void use_key_choice(SSL* ssl, KeyChoice* choice);

}  // namespace hayward::net::tls
