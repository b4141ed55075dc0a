// SASL/SCRAM: the client proves that it knows its password, and the server proves that it knows the stored credential.
// Clients with a delegation token also use SCRAM: the id of the token is the user name, and the HMAC of the token is
// the password.
// Owner: see mechanism.h.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "engine/base/hmac.h"
#include "net/sasl/login_store.h"
#include "net/sasl/mechanism.h"

namespace hayward::net::sasl {

class ScramServer final : public ServerMechanism {
 public:
  // `token_key` is delegation.token.secret.key. Without it, no client can log in with a token.
  ScramServer(Hash hash, std::shared_ptr<const LoginStore> store, std::optional<std::string> token_key);
  std::string_view name() const override;
  std::unique_ptr<Exchange> begin() const override;

  // The credential of a delegation token; nullopt if no client can log in with this token.
  std::optional<core::ScramCredential> token_credential(const std::string& token_id) const;
  const std::shared_ptr<const LoginStore>& store() const { return store_; }
  Hash hash() const { return hash_; }

 private:
  const Hash hash_;
  const std::shared_ptr<const LoginStore> store_;
  const std::optional<std::string> token_key_;
  // The computation of a token's credential takes some milliseconds, so the result is kept for later logins.
  mutable std::mutex mutex_;
  mutable std::map<std::string, core::ScramCredential> token_credentials_;
};

class ScramClient final : public ClientMechanism {
 public:
  // `is_token`: the user is the id of a delegation token, and the password is its HMAC in base64.
  ScramClient(Hash hash, std::string user, std::string password, bool is_token)
      : hash_(hash), user_(std::move(user)), password_(std::move(password)), is_token_(is_token) {}
  std::string_view name() const override;
  std::unique_ptr<Exchange> begin(const std::string& host) const override;

 private:
  const Hash hash_;
  const std::string user_;
  const std::string password_;
  const bool is_token_;
};

}  // namespace hayward::net::sasl
