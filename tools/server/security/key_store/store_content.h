// What a key store file holds, whatever its format.
// Owner: tools/server/security/key_store. Runs at start-up.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/tls/identity.h"

namespace hayward::key_store {

struct StoreContent : net::tls::KeyEntries {
  std::vector<net::tls::CertificatePtr> trusted;
  std::vector<std::string> notes;  // one for each part of the store that is not used; it says why, and what to do
};

using Result = std::expected<StoreContent, std::string>;

struct Passwords {
  std::optional<std::string> store;
  std::optional<std::string> key;  // the password of the private key, if it differs from that of the store
  bool reads_keys = true;          // false for a trust store, whose keys may have other passwords
};

// The end of the note about a revocation list in a store.
inline constexpr std::string_view misplaced_list =
    " has a revocation list, which has no effect here. Put it into the file of hayward.ssl.crl.location";

// The end of the note about bytes that were appended to a JKS or PKCS12 file.
inline constexpr std::string_view bytes_after_store =
    " bytes after the end of the store are ignored, as in Java. Add to a store only with `keytool`";

inline std::string locked_key_note(const std::string& alias) {
  return "the key \"" + alias +
         "\" is ignored, because the password does not open it. Remove it, or change its password";
}

// Kafka's error message for a wrong password.
inline constexpr const char* wrong_password = "keystore password was incorrect";

}  // namespace hayward::key_store
