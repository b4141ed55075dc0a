// Java's rules for the purposes and the hosts for which a certificate may be used. OpenSSL's own rules accept some
// certificates that Java refuses, and refuse some that Java accepts.
#pragma once

#include <string>

#include "net/tls/openssl.h"

namespace hayward::net::tls {

// A server decrypts with its key if the cipher suite begins with TLS_RSA_. Otherwise it signs.
enum class KeyPurpose { client, signing_server, decrypting_server };

bool may_be_used_for(X509* certificate, KeyPurpose purpose);
bool is_address(const std::string& host);
// `host` is a name or an IP address.
bool is_made_for_host(X509* certificate, const std::string& host);

}  // namespace hayward::net::tls
