// OauthSettings: how clients log in with tokens of an identity provider (SASL/OAUTHBEARER), and how this node gets its
// own token.
// Owner: SaslSettings. Any shard may read it.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "tools/server/config/secret.h"
#include "tools/server/config/security/listener_values.h"

namespace hayward::config {

// The comment at each field names its setting, but leaves out the prefix "sasl.oauthbearer.".
struct OauthSettings {
  // True if sasl.server.callback.handler.class requires signed tokens from clients. By default, tokens have no
  // signature, so every client can write a valid token.
  bool needs_signature = false;
  std::string jwks_url;                        // jwks.endpoint.url
  std::int64_t jwks_refresh_ms = 0;            // jwks.endpoint.refresh.ms
  std::int64_t jwks_retry_backoff_ms = 0;      // jwks.endpoint.retry.backoff.ms
  std::int64_t jwks_retry_backoff_max_ms = 0;  // jwks.endpoint.retry.backoff.max.ms
  std::int64_t clock_skew_s = 0;               // clock.skew.seconds
  std::vector<std::string> expected_audience;  // expected.audience; empty: any
  std::optional<std::string> expected_issuer;  // expected.issuer; nullopt: any
  std::string scope_claim;                     // scope.claim.name
  std::string subject_claim;                   // sub.claim.name

  // True if sasl.login.callback.handler.class says that this node gets its own token from token_url. By default,
  // Hayward writes this token itself.
  bool asks_for_token = false;
  std::string token_url;                        // token.endpoint.url
  std::string client_id;                        // client.credentials.client.id
  std::optional<Secret> client_secret;          // client.credentials.client.secret
  std::string scope;                            // scope
  bool url_encode = false;                      // header.urlencode
  std::int64_t login_retry_backoff_ms = 0;      // sasl.login.retry.backoff.ms
  std::int64_t login_retry_backoff_max_ms = 0;  // sasl.login.retry.backoff.max.ms
};

// `as_server`: true for a listener, which must validate the tokens of its clients; false for our own logins at other
// controllers. The error text is the same as in Kafka.
std::expected<OauthSettings, std::string> read_oauth_settings(const ListenerValues& values, bool as_server);

}  // namespace hayward::config
