#include "net/sasl/oauth/token_rules.h"

#include <algorithm>
#include <cmath>

#include "engine/base/text.h"

namespace hayward::net::sasl {
namespace {

std::unexpected<TokenRefusal> refuse(std::string reason) {
  return std::unexpected(TokenRefusal{std::move(reason), ""});
}

// False for a claim that is present but is not a number.
bool is_time(const Claims& claims, std::string_view name) {
  return claims.find(name) == nullptr || claims.number(name).has_value();
}

std::string seconds(double value) { return std::to_string(static_cast<std::int64_t>(std::min(value, 1e15))) + " s"; }

// Limits extreme times, so that the result fits into the protocol's 64-bit integers.
std::int64_t to_ms(double seconds) {
  constexpr double most = 1e15;
  return static_cast<std::int64_t>(std::llround(std::clamp(seconds * 1000, -most, most)));
}

bool has_valid_scope(const Claims& claims, std::string_view name) {
  if (const Claim* claim = claims.find(name); claim != nullptr && claim->has_other_items) return false;
  std::vector<std::string> scopes = claims.list(name);
  for (auto& scope : scopes) scope = trim(scope);
  std::ranges::sort(scopes);
  return std::ranges::adjacent_find(scopes) == scopes.end() && std::ranges::find(scopes, "") == scopes.end();
}

}  // namespace

TokenResult SignedTokenRules::check(const JsonWebToken& token, std::int64_t now_ms) const {
  const Claims& claims = token.claims;
  const double now = std::floor(static_cast<double>(now_ms) / 1000), skew = static_cast<double>(clock_skew_s);
  if (!is_time(claims, "exp") || !is_time(claims, "iat") || !is_time(claims, "nbf"))
    return refuse("exp, iat and nbf must be numbers");
  const auto expires = claims.number("exp"), issued = claims.number("iat"), valid_from = claims.number("nbf");
  if (!expires) return refuse("it has no exp claim");
  if (!issued) return refuse("it has no iat claim");
  if (*expires < 0 || *issued < 0) return refuse("exp and iat must not be negative");
  constexpr double latest = 9.223372036854774e15;  // in milliseconds, a later time needs more than 64 bits
  if (*expires > latest || std::abs(valid_from.value_or(0)) > latest) return refuse("exp or nbf is out of range");
  if (now - skew >= std::trunc(*expires)) return refuse("it has expired " + seconds(now - *expires) + " ago");
  if (valid_from && now + skew < std::trunc(*valid_from)) return refuse("it is not valid yet");
  if (*expires < *issued || (valid_from && *expires < *valid_from)) return refuse("it expires before it becomes valid");

  if (!claims.allows_text("sub") || !claims.allows_text("iss") || !claims.allows_text("jti"))
    return refuse("sub, iss and jti must be texts");
  if (!audiences.empty() && !claims.allows_text("aud") && !claims.allows_list("aud"))
    return refuse("aud must be a text or a list of texts");
  const auto named = claims.list("aud");
  if (!audiences.empty() && std::ranges::find_first_of(named, audiences) == named.end())
    return refuse("its aud claim is not in sasl.oauthbearer.expected.audience");
  if (issuer && claims.text("iss") != issuer) return refuse("its iss claim is not sasl.oauthbearer.expected.issuer");
  if (!has_valid_scope(claims, scope_claim))
    return refuse("its " + scope_claim + " claim has an empty or repeated item");
  const std::string user(trim(claims.text(subject_claim).value_or("")));
  if (user.empty()) return refuse("it has no " + subject_claim + " claim");
  return TokenOwner{user, to_ms(std::trunc(*expires))};
}

TokenResult UnsecuredTokenRules::check(std::string_view text, std::int64_t now_ms) const {
  if (text.find_first_of("+/") != std::string_view::npos) return refuse("it is not in base64 for URLs");
  const auto token = parse_json_web_token(text);
  if (!token) return refuse(token.error());
  const Claims& claims = token->claims;
  if (token->header.text("alg") != "none" || !text.ends_with('.'))
    return refuse("it is signed, but this listener accepts unsecured tokens only");
  const auto user = claims.text(subject_claim);
  if (!user || trim(*user).empty()) return refuse("it has no " + subject_claim + " claim");
  const auto expires = claims.number("exp"), issued = claims.number("iat");
  if (!expires) return refuse("it has no exp claim");
  if (!is_time(claims, "iat") || claims.is_null("iat")) return refuse("iat must be a number");
  if (claims.number(scope_claim)) return refuse("its " + scope_claim + " claim is a number");
  const double now = static_cast<double>(now_ms), skew = static_cast<double>(clock_skew_ms);
  if (issued && 1000 * *issued > now + skew) return refuse("it was issued in the future");
  if (now - skew >= 1000 * *expires) return refuse("it has expired " + seconds(now / 1000 - *expires) + " ago");
  if (issued && *expires <= *issued) return refuse("it expires before it becomes valid");
  auto scopes = claims.list(scope_claim);
  for (auto& scope : scopes) scope = trim(scope);
  for (const auto& required : required_scope) {
    if (std::ranges::find(scopes, required) != scopes.end()) continue;
    std::string all;
    for (const auto& item : required_scope) all += (all.empty() ? "[" : ", ") + item;
    return std::unexpected(TokenRefusal{"its scope lacks " + required, all + "]"});
  }
  return TokenOwner{*user, to_ms(*expires)};
}

}  // namespace hayward::net::sasl
