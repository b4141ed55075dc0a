// JsonWebKeys: the public keys of an identity provider (RFC 7517), which verify the signatures of its tokens.
// Owner: KeySource. A JsonWebKeys object never changes, so any thread may use it.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "net/sasl/oauth/json_web_token.h"
#include "net/tls/openssl.h"

namespace hayward::net::sasl {

class JsonWebKeys {
 public:
  // Whether shared secrets (HMAC) count as keys. Everyone who can read such a key can also sign tokens.
  enum class Secrets : std::uint8_t { ignored, allowed };
  // Like Kafka, ignores keys that are not for signatures, and keys of unknown types.
  static std::expected<JsonWebKeys, std::string> parse(std::string_view json, Secrets secrets = Secrets::ignored);

  enum class Result : std::uint8_t { valid, invalid, no_key };
  // no_key: no key matches the key id, the thumbprints and the algorithm in the token. As in Kafka, only the first key
  // that matches is tried.
  Result verify(const JsonWebToken& token) const;

  std::size_t size() const { return keys_.size(); }
  // One line for each key that may be meant for signatures, but cannot be used. It says why.
  const std::vector<std::string>& ignored() const { return ignored_; }

 private:
  struct Key {
    std::optional<std::string> id;
    std::optional<std::string> algorithm;
    std::optional<std::string> sha1_thumbprint;
    std::optional<std::string> sha256_thumbprint;
    tls::KeyPtr key;
  };

  std::expected<void, std::string> add(const Claims& fields, Secrets secrets);

  std::vector<Key> keys_;
  std::vector<std::string> ignored_;
};

}  // namespace hayward::net::sasl
