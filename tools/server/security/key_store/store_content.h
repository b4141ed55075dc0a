// What a key store file holds, whatever its format.
// Owner: tools/server/security/key_store. Runs at start-up.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "net/tls/identity.h"

namespace hayward::key_store {

struct StoreContent : net::tls::KeyEntries {
  std::vector<net::tls::CertificatePtr> trusted;
};

using Result = std::expected<StoreContent, std::string>;

struct Passwords {
  std::optional<std::string> store;
  std::optional<std::string> key;  // the password of the private key, if it differs from that of the store
  bool reads_keys = true;          // false for a trust store, whose keys may have other passwords
};

// Kafka's error message for a wrong password.
inline constexpr const char* wrong_password = "keystore password was incorrect";

}  // namespace hayward::key_store
