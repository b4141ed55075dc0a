#include "tools/server/security/sasl/oauth_mechanism.h"

#include <spdlog/spdlog.h>

#include <functional>
#include <map>
#include <utility>

#include "net/sasl/oauth/key_source.h"
#include "net/sasl/oauth/oauthbearer.h"
#include "net/sasl/oauth/own_token.h"
#include "net/sasl/oauth/token_rules.h"
#include "tools/server/config/text.h"

namespace hayward::tools {
namespace {

using config::OauthSettings;
using config::SaslMechanism;
using net::sasl::TokenResult;
using std::chrono::milliseconds;

using Options = std::map<std::string, std::string>;

Options options_of(const SaslMechanism& mechanism) {
  Options options;
  for (const auto& [name, value] : mechanism.login.options) options[name] = value.reveal();
  return options;
}

std::string option_or(const Options& options, const std::string& name, const std::string& absent) {
  const auto at = options.find(name);
  const std::string value(config::trim(at == options.end() ? "" : at->second));
  return value.empty() ? absent : value;
}

using Validator = net::sasl::OauthbearerServer::Validator;

std::expected<Validator, std::string> accept_unsecured(const Options& options, const OauthSettings& settings) {
  if (!settings.jwks_url.empty()) {
    spdlog::warn(
        "OAUTHBEARER accepts tokens without a signature, so everyone can log in under any name. "
        "sasl.oauthbearer.jwks.endpoint.url counts only if "
        "listener.name.<listener>.oauthbearer.sasl.server.callback.handler.class names "
        "OAuthBearerValidatorCallbackHandler");
  }
  const std::string prefix = "unsecuredValidator";
  net::sasl::UnsecuredTokenRules rules;
  rules.subject_claim = option_or(options, prefix + "PrincipalClaimName", "sub");
  rules.scope_claim = option_or(options, prefix + "ScopeClaimName", "scope");
  rules.required_scope = config::split_list(option_or(options, prefix + "RequiredScope", ""), ' ');
  const std::string skew = option_or(options, prefix + "AllowableClockSkewMs", "0");
  rules.clock_skew_ms = config::parse_integer(skew).value_or(-1);
  if (rules.clock_skew_ms < 0 || rules.clock_skew_ms > INT32_MAX)
    return std::unexpected(prefix + "AllowableClockSkewMs: expected a number from 0 to 2147483647, found " + skew);
  return [rules](const std::string& token, std::int64_t now_ms) { return rules.check(token, now_ms); };
}

// The keys of the identity provider, from a file or from its server.
struct ProviderKeys {
  std::function<std::expected<std::shared_ptr<const net::sasl::JsonWebKeys>, std::string>()> get;
  std::function<void(const std::string& id)> report_unknown;
};

std::expected<ProviderKeys, std::string> open_keys(const SaslMechanism& mechanism, const OauthSettings& settings) {
  auto access = read_provider_access(settings.jwks_url, mechanism.login);
  if (!access) return std::unexpected(access.error());
  const auto warn = [](const std::string& line) { spdlog::warn(line); };
  if (config::lower(settings.jwks_url).starts_with("file:")) {
    const auto file = std::make_shared<net::sasl::KeyFile>(settings.jwks_url, warn);
    if (const auto keys = file->keys(); !keys) return std::unexpected(keys.error());
    return ProviderKeys{[file] { return file->keys(); }, [](const std::string&) {}};
  }
  auto started = net::sasl::KeySource::start({.url = settings.jwks_url,
                                              .access = std::move(*access),
                                              .refresh = milliseconds(settings.jwks_refresh_ms),
                                              .retry_backoff = milliseconds(settings.jwks_retry_backoff_ms),
                                              .retry_backoff_max = milliseconds(settings.jwks_retry_backoff_max_ms),
                                              .warn = warn});
  if (!started) return std::unexpected(started.error());
  const std::shared_ptr<net::sasl::KeySource> source = std::move(*started);
  return ProviderKeys{[source] { return source->keys(); },
                      [source](const std::string& id) { source->report_unknown_key(id); }};
}

std::expected<Validator, std::string> accept_signed(const SaslMechanism& mechanism, const OauthSettings& settings) {
  auto opened = open_keys(mechanism, settings);
  if (!opened) return std::unexpected(opened.error());
  net::sasl::SignedTokenRules rules;
  rules.clock_skew_s = settings.clock_skew_s;
  rules.audiences = settings.expected_audience;
  rules.issuer = settings.expected_issuer;
  rules.subject_claim = settings.subject_claim;
  rules.scope_claim = settings.scope_claim;
  return [source = std::move(*opened), rules](const std::string& text, std::int64_t now_ms) -> TokenResult {
    using net::sasl::JsonWebKeys;
    const auto refuse = [](std::string reason) {
      return std::unexpected(net::sasl::TokenRefusal{std::move(reason), ""});
    };
    const auto token = net::sasl::parse_json_web_token(text);
    if (!token) return refuse(token.error());
    const auto keys = source.get();
    if (!keys) return refuse(keys.error());
    switch ((*keys)->verify(*token)) {
      case JsonWebKeys::Result::valid: return rules.check(*token, now_ms);
      case JsonWebKeys::Result::invalid: return refuse("its signature is not valid");
      case JsonWebKeys::Result::no_key: break;
    }
    source.report_unknown(token->header.text("kid").value_or(""));
    return refuse("the identity provider has no such key");
  };
}

}  // namespace

std::expected<std::shared_ptr<const net::sasl::ServerMechanism>, std::string> make_oauth_server(
    const SaslMechanism& mechanism, const OauthSettings& settings) {
  auto validator =
      settings.needs_signature ? accept_signed(mechanism, settings) : accept_unsecured(options_of(mechanism), settings);
  if (!validator) return std::unexpected("OAUTHBEARER: " + validator.error());
  return std::make_shared<net::sasl::OauthbearerServer>(std::move(*validator));
}

std::expected<std::shared_ptr<const net::sasl::ClientMechanism>, std::string> make_oauth_client(
    const SaslMechanism& mechanism, const OauthSettings& settings) {
  const Options options = options_of(mechanism);
  const std::string extension = settings.asks_for_token ? "extension_" : "unsecuredLoginExtension_";
  Options extensions;
  for (const auto& [name, value] : options)
    if (name.starts_with(extension)) extensions[name.substr(extension.size())] = value;
  if (!settings.asks_for_token) {
    const auto get_token = [options](std::int64_t now_ms) { return net::sasl::write_unsecured_token(options, now_ms); };
    return std::make_shared<net::sasl::OauthbearerClient>(get_token, std::move(extensions));
  }
  auto access = read_provider_access(settings.token_url, mechanism.login);
  if (!access) return std::unexpected("OAUTHBEARER: " + access.error());
  net::sasl::TokenEndpoint endpoint;
  endpoint.url = settings.token_url;
  endpoint.access = std::move(*access);
  // The client id, the secret and the scope can be settings or, as in older configurations, JAAS options. The settings
  // take precedence.
  endpoint.client_id = settings.client_id.empty() ? option_or(options, "clientId", "") : settings.client_id;
  endpoint.client_secret =
      settings.client_secret ? settings.client_secret->reveal() : option_or(options, "clientSecret", "");
  endpoint.scope = settings.scope.empty() ? option_or(options, "scope", "") : settings.scope;
  endpoint.url_encode = settings.url_encode;
  endpoint.retry_backoff = milliseconds(settings.login_retry_backoff_ms);
  endpoint.retry_backoff_max = milliseconds(settings.login_retry_backoff_max_ms);
  const auto tokens = std::make_shared<net::sasl::EndpointTokens>(std::move(endpoint));
  return std::make_shared<net::sasl::OauthbearerClient>([tokens](std::int64_t now_ms) { return tokens->get(now_ms); },
                                                        std::move(extensions));
}

}  // namespace hayward::tools
