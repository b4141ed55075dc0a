// Tokens of identity providers, with their signatures and claims, and the unsecured tokens that Hayward writes.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "net/sasl/oauth/json_web_keys.h"
#include "net/sasl/oauth/own_token.h"
#include "net/sasl/oauth/token_rules.h"
#include "tests/unit/net/sasl/oauth/signer.h"
#include "tests/unit/temporary_folder.h"

namespace hayward::net::sasl {
namespace {

using test::Signer;
using Result = JsonWebKeys::Result;

constexpr std::int64_t now_ms = 1'000'000'500;  // claims contain this time in seconds, as 1000000

Result verify(const std::string& keys, const std::string& token) {
  const auto parsed = JsonWebKeys::parse(keys);
  const auto read = parse_json_web_token(token);
  if (!parsed || !read) throw std::runtime_error("malformed");
  return parsed->verify(*read);
}

TEST(JsonWebKeys, ATokenMustBeSignedByOneOfTheKeys) {
  for (const char* algorithm : {"RS256", "PS256", "ES256"}) {
    const Signer signer(algorithm, "1"), other(algorithm, "1");
    const std::string keys = R"({"keys":[)" + signer.key() + "]}", token = signer.sign(R"({"sub":"alice"})");
    EXPECT_EQ(verify(keys, token), Result::valid) << algorithm;
    EXPECT_EQ(verify(keys, other.sign(R"({"sub":"alice"})")), Result::invalid) << algorithm;
    const std::string changed = token.substr(0, token.find('.') + 1) + to_base64url(as_bytes(R"({"sub":"admin"})")) +
                                token.substr(token.rfind('.'));
    EXPECT_EQ(verify(keys, changed), Result::invalid) << algorithm;
    EXPECT_EQ(verify(keys, token.substr(0, token.rfind('.') + 1)), Result::invalid) << "without a signature";
  }
}

TEST(JsonWebKeys, KeysAreFoundByTheirId) {
  const Signer first("RS256", "1"), second("RS256", "2");
  const std::string both = R"({"keys":[)" + first.key() + "," + second.key() + "]}";
  EXPECT_EQ(verify(both, second.sign("{}")), Result::valid);
  EXPECT_EQ(verify(both, second.sign("{}", R"({"alg":"RS256"})")), Result::invalid)
      << "without an id, Kafka tries only the first key";
  EXPECT_EQ(verify(both, first.sign("{}", R"({"alg":"RS256"})")), Result::valid);
  EXPECT_EQ(verify(both, second.sign("{}", R"({"alg":"RS256","kid":"1"})")), Result::invalid);
  EXPECT_EQ(verify(both, second.sign("{}", R"({"alg":"RS256","kid":"3"})")), Result::no_key);
}

TEST(JsonWebKeys, KeysAreNotUsedForOtherAlgorithms) {
  const Signer signer("RS256", "1");
  const std::string keys = R"({"keys":[)" + signer.key() + "]}";
  for (const char* algorithm : {"none", "None", "HS256", "RS257", ""})
    EXPECT_EQ(verify(keys, signer.sign("{}", R"({"alg":")" + std::string(algorithm) + "\"}")), Result::invalid);
  EXPECT_EQ(verify(keys, signer.sign("{}", R"({"alg":"ES256"})")), Result::no_key);
  EXPECT_EQ(verify(keys, signer.sign("{}", R"({"alg":"RS256","crit":["x"],"x":1})")), Result::invalid);
  EXPECT_EQ(verify(keys, signer.sign("{}", R"({"alg":"PS256"})")), Result::invalid);
  std::string limited = keys;
  limited.insert(limited.find("\"use\""), R"("alg":"PS256",)");
  EXPECT_EQ(verify(limited, signer.sign("{}")), Result::no_key);
}

TEST(JsonWebKeys, UnsupportedKeysAreIgnored) {
  const Signer signer("ES256", "1");
  std::string for_encryption = signer.key();
  for_encryption.replace(for_encryption.find("sig"), 3, "enc");
  const auto keys = JsonWebKeys::parse(R"({"keys":[1,{},{"kty":"oct","k":"AA"},{"kty":"RSA","n":"AQAB","e":"AQAB"},
      {"kty":"EC","crv":"P-256","x":"AA","y":"AA"},{"kty":"OKP","crv":"Ed25519","x":"AA"},)" +
                                       for_encryption + "," + signer.key() + "]}");
  ASSERT_TRUE(keys);
  EXPECT_EQ(keys->size(), 1u);
  EXPECT_EQ(keys->ignored().size(), 6u) << "a key for encryption needs no warning";
  for (const char* json : {"", "{}", "[]", R"({"keys":{}})", "<html>"}) EXPECT_FALSE(JsonWebKeys::parse(json)) << json;
}

// Returns the user, or the reason for the refusal.
std::string check(const SignedTokenRules& rules, const std::string& claims) {
  const auto result = rules.check({{}, Claims::parse(claims).value(), "", {}}, now_ms);
  return result ? result->user : result.error().reason;
}

TEST(SignedTokens, ASignedTokenNeedsTheClaimsSubIatAndExp) {
  const SignedTokenRules rules;
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":999990,"exp":1000100})"), "alice");
  EXPECT_EQ(check(rules, R"({"iat":999990,"exp":1000100})"), "it has no sub claim");
  EXPECT_EQ(check(rules, R"({"sub":" ","iat":999990,"exp":1000100})"), "it has no sub claim");
  EXPECT_EQ(check(rules, R"({"sub":"alice","exp":1000100})"), "it has no iat claim");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":999990})"), "it has no exp claim");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":999990,"exp":"1000100"})"), "exp, iat and nbf must be numbers");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":999990,"exp":1000100,"scope":["a","a"]})"),
            "its scope claim has an empty or repeated item");
}

TEST(SignedTokens, SignedTokensAreValidForALimitedTime) {
  const SignedTokenRules rules;
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1,"exp":999980})"), "alice") << "clocks may differ by 30 s";
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1,"exp":999960})"), "it has expired 40 s ago");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1,"nbf":1000020,"exp":1000100})"), "alice");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1,"nbf":1000040,"exp":1000100})"), "it is not valid yet");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1000101,"exp":1000100})"), "it expires before it becomes valid");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1,"exp":1e300})"), "exp or nbf is out of range");
  EXPECT_EQ(check(rules, R"({"sub":"alice","iat":1,"exp":1e15})"), "alice");
}

TEST(SignedTokens, ASignedTokenNeedsTheExpectedAudienceAndIssuer) {
  SignedTokenRules rules;
  const std::string claims = R"({"sub":"alice","iat":1,"exp":1000100)";
  EXPECT_EQ(check(rules, claims + R"(,"aud":"web"})"), "alice") << "without these settings, nothing is checked";
  rules.audiences = {"other", "kafka"};
  rules.issuer = "me";
  EXPECT_EQ(check(rules, claims + R"(,"aud":"kafka","iss":"me"})"), "alice");
  EXPECT_EQ(check(rules, claims + R"(,"aud":["web","kafka"],"iss":"me"})"), "alice");
  EXPECT_EQ(check(rules, claims + R"(,"aud":"web","iss":"me"})"),
            "its aud claim is not in sasl.oauthbearer.expected.audience");
  EXPECT_EQ(check(rules, claims + R"(,"iss":"me"})"), "its aud claim is not in sasl.oauthbearer.expected.audience");
  EXPECT_EQ(check(rules, claims + R"(,"aud":"kafka"})"), "its iss claim is not sasl.oauthbearer.expected.issuer");
}

std::string check_unsecured(const UnsecuredTokenRules& rules, const std::string& claims,
                            const std::string& header = R"({"alg":"none"})", const std::string& signature = "") {
  const auto result =
      rules.check(to_base64url(as_bytes(header)) + "." + to_base64url(as_bytes(claims)) + "." + signature, now_ms);
  return result ? result->user : result.error().reason;
}

TEST(UnsecuredTokens, UnsecuredTokensAreCheckedForTimeAndScope) {
  UnsecuredTokenRules rules;
  const std::string claims = R"({"sub":"alice","exp":1000100,"scope":["a","b"]})";
  EXPECT_EQ(check_unsecured(rules, claims), "alice");
  EXPECT_EQ(check_unsecured(rules, R"({"sub":"alice","exp":1000000})"), "it has expired 0 s ago");
  EXPECT_EQ(check_unsecured(rules, R"({"sub":"alice","exp":1000100,"iat":1000001})"), "it was issued in the future");
  UnsecuredTokenRules lenient;
  lenient.clock_skew_ms = 60'000;
  EXPECT_EQ(check_unsecured(lenient, R"({"sub":"alice","exp":1000010,"iat":1000020})"),
            "it expires before it becomes valid");
  const std::string is_signed = "it is signed, but this listener accepts unsecured tokens only";
  EXPECT_EQ(check_unsecured(rules, claims, R"({"alg":"RS256"})"), is_signed);
  EXPECT_EQ(check_unsecured(rules, claims, R"({"alg":"none"})", "AAAA"), is_signed);
  rules.required_scope = {"b"};
  EXPECT_EQ(check_unsecured(rules, claims), "alice");
  rules.required_scope = {"b", "c"};
  EXPECT_EQ(check_unsecured(rules, claims), "its scope lacks c");
}

TEST(UnsecuredTokens, UnsecuredTokensAreCreatedFromTheJaasLine) {
  const auto token = write_unsecured_token({{"unsecuredLoginStringClaim_sub", "a\"b"},
                                            {"unsecuredLoginNumberClaim_n", "1.5"},
                                            {"unsecuredLoginListClaim_scope", "|x|y"},
                                            {"unsecuredLoginExtension_e", "ignored"},
                                            {"unsecuredLoginLifetimeSeconds", "100"}},
                                           now_ms);
  ASSERT_TRUE(token) << token.error();
  const auto parsed = parse_json_web_token(*token);
  ASSERT_TRUE(parsed) << parsed.error();
  EXPECT_EQ(parsed->claims.text("sub"), "a\"b");
  EXPECT_EQ(parsed->claims.number("n"), 1.5);
  EXPECT_EQ(parsed->claims.list("scope"), (std::vector<std::string>{"x", "y"}));
  EXPECT_EQ(parsed->claims.number("exp"), 1000100.5);
  EXPECT_EQ(UnsecuredTokenRules().check(*token, now_ms)->expires_ms, now_ms + 100'000);
  EXPECT_FALSE(write_unsecured_token({{"unsecuredLoginNumberClaim_n", "x"}}, now_ms));
  EXPECT_FALSE(write_unsecured_token({{"unsecuredLoginStringClaim_exp", "1"}}, now_ms));
}

TEST(EndpointTokens, TheOldTokenIsUsedUntilItExpires) {
  const TemporaryFolder folder;
  const std::string file = folder.path_of("token");
  const auto write = [&](std::int64_t from_ms) {
    const auto token = write_unsecured_token({{"unsecuredLoginLifetimeSeconds", "100"}}, from_ms);
    std::ofstream(file) << *token;
    return *token;
  };
  TokenEndpoint endpoint;
  endpoint.url = "file://" + file;
  endpoint.retry_backoff_max = std::chrono::milliseconds(0);
  EndpointTokens tokens(endpoint);
  const std::string first = write(now_ms);
  EXPECT_EQ(tokens.get(now_ms), first);
  std::filesystem::remove(file);
  EXPECT_EQ(tokens.get(now_ms + 85'000), first) << "the next token cannot be read";
  EXPECT_FALSE(tokens.get(now_ms + 101'000).has_value());
  const std::string second = write(now_ms + 101'000);
  EXPECT_EQ(tokens.get(now_ms + 101'000), second);
}

TEST(Tokens, MalformedTokensAreRefused) {
  for (const char* text :
       {"", "..", "a.b", "e30.e30", "e30.e30.e30.e30", "e30.W10.", "e30.!!!.", "e30.e3.", "e30.e30.A"})
    EXPECT_FALSE(parse_json_web_token(text)) << text;
  EXPECT_TRUE(parse_json_web_token("e30.e30."));
}

}  // namespace
}  // namespace hayward::net::sasl
