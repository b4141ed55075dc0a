#include "tools/server/config/security/oauth_settings.h"

#include <utility>

#include "tools/server/config/security/plugins.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

constexpr std::string_view oauth_mechanism = "OAUTHBEARER";
constexpr std::string_view oauth_prefix = "sasl.oauthbearer.";

// Reads the settings sasl.oauthbearer.*, which may also have the prefix "listener.name.<listener>.oauthbearer.".
class OauthValues {
 public:
  explicit OauthValues(const ListenerValues& values) : values_(values) {}

  std::optional<std::string> find(std::string_view suffix) const {
    const std::string key = std::string(oauth_prefix) + std::string(suffix);
    auto value = values_.find_of_mechanism(oauth_mechanism, key);
    return value ? value : values_.find(key);
  }
  std::string text(std::string_view suffix) const { return find(suffix).value_or(""); }
  std::int64_t integer(std::string_view suffix) const { return parse_integer(text(suffix)).value_or(0); }
  bool boolean(std::string_view suffix) const { return lower(text(suffix)) == "true"; }

 private:
  const ListenerValues& values_;
};

std::string quoted(std::string_view suffix) { return "\"" + std::string(oauth_prefix) + std::string(suffix) + "\""; }

std::unexpected<std::string> missing(std::string_view suffix, const std::string& subject, const std::string& value) {
  return std::unexpected("The OAuth validator for the broker requires " + quoted(suffix) +
                         " to be configured so that " + subject + " can be verified, but it was not set. Set " +
                         quoted(suffix) + " to " + value);
}

// Requires the settings that say how to verify the token of a client. Without them, a client could log in with a token
// that it got for another service.
std::expected<void, std::string> check_validation(const OauthSettings& oauth, const OauthValues& values) {
  if (values.text("jwt.validator.class").ends_with(".ClientJwtValidator")) {
    return std::unexpected(std::string(oauth_prefix) +
                           "jwt.validator.class: ClientJwtValidator does not verify signatures, so everyone could log "
                           "in. Hayward does not support it for the tokens of clients");
  }
  if (oauth.jwks_url.empty()) {
    return missing("jwks.endpoint.url", "JWT signatures",
                   "the OAuth/OIDC provider's JWKS endpoint URL for this listener.");
  }
  if (oauth.expected_audience.empty() && !values.boolean("allow.unverified.audience")) {
    return missing("expected.audience", "the token's audience (\"aud\") claim",
                   "the audience(s) that identify this cluster, or set " + quoted("allow.unverified.audience") +
                       " to true to accept tokens regardless of their audience.");
  }
  if (!oauth.expected_issuer && !values.boolean("allow.unverified.issuer")) {
    return missing("expected.issuer", "the token's issuer (\"iss\") claim",
                   "the issuer URL of the OAuth/OIDC provider that signs the tokens, or set " +
                       quoted("allow.unverified.issuer") + " to true to accept tokens regardless of their issuer.");
  }
  return {};
}

std::expected<void, std::string> check_own_token(const OauthSettings& oauth, const OauthValues& values) {
  if (oauth.token_url.empty()) {
    return std::unexpected("The OAuth configuration option " + std::string(oauth_prefix) +
                           "token.endpoint.url value is required");
  }
  for (const std::string_view suffix : {"assertion.file", "assertion.claim.iss"}) {
    if (values.text(suffix).empty()) continue;
    return std::unexpected(std::string(oauth_prefix) + std::string(suffix) +
                           ": Hayward cannot get a token with an assertion yet, only with a client id and a secret");
  }
  return {};
}

}  // namespace

std::expected<OauthSettings, std::string> read_oauth_settings(const ListenerValues& listener_values, bool as_server) {
  const OauthValues values(listener_values);
  const auto uses_class = [&](std::string_view key, std::string_view name) {
    return listener_values.find_of_mechanism(oauth_mechanism, key).value_or("").ends_with(name);
  };
  OauthSettings oauth;
  oauth.needs_signature = uses_class("sasl.server.callback.handler.class", ".OAuthBearerValidatorCallbackHandler");
  oauth.jwks_url = values.text("jwks.endpoint.url");
  oauth.jwks_refresh_ms = values.integer("jwks.endpoint.refresh.ms");
  oauth.jwks_retry_backoff_ms = values.integer("jwks.endpoint.retry.backoff.ms");
  oauth.jwks_retry_backoff_max_ms = values.integer("jwks.endpoint.retry.backoff.max.ms");
  oauth.clock_skew_s = values.integer("clock.skew.seconds");
  oauth.expected_audience = split_list(values.text("expected.audience"));
  if (auto issuer = values.text("expected.issuer"); !issuer.empty()) oauth.expected_issuer = std::move(issuer);
  oauth.scope_claim = values.text("scope.claim.name");
  oauth.subject_claim = values.text("sub.claim.name");
  oauth.asks_for_token = uses_class("sasl.login.callback.handler.class", ".OAuthBearerLoginCallbackHandler");
  oauth.token_url = values.text("token.endpoint.url");
  oauth.client_id = values.text("client.credentials.client.id");
  if (auto secret = values.find("client.credentials.client.secret")) oauth.client_secret = Secret(std::move(*secret));
  oauth.scope = values.text("scope");
  oauth.url_encode = values.boolean("header.urlencode");
  oauth.login_retry_backoff_ms = listener_values.integer("sasl.login.retry.backoff.ms");
  oauth.login_retry_backoff_max_ms = listener_values.integer("sasl.login.retry.backoff.max.ms");

  auto valid = check_plugin("sasl.oauthbearer.jwt.validator.class", values.find("jwt.validator.class"));
  if (valid) valid = check_plugin("sasl.oauthbearer.jwt.retriever.class", values.find("jwt.retriever.class"));
  if (valid && as_server && oauth.needs_signature) valid = check_validation(oauth, values);
  if (valid && oauth.asks_for_token) valid = check_own_token(oauth, values);
  if (!valid) return std::unexpected(valid.error());
  return oauth;
}

}  // namespace hayward::config
