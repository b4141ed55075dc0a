#include "net/sasl/oauth/json_web_keys.h"

#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <simdjson.h>
#include <strings.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "engine/base/counted.h"
#include "net/wire/limits.h"

namespace hayward::net::sasl {
namespace {

using tls::Free;
using tls::KeyPtr;
using NumberPtr = std::unique_ptr<BIGNUM, Free<BN_free>>;
using ParametersPtr = std::unique_ptr<OSSL_PARAM, Free<OSSL_PARAM_free>>;
using BuilderPtr = std::unique_ptr<OSSL_PARAM_BLD, Free<OSSL_PARAM_BLD_free>>;
using KeyContextPtr = std::unique_ptr<EVP_PKEY_CTX, Free<EVP_PKEY_CTX_free>>;

enum class Family : std::uint8_t { rsa, rsa_pss, ecdsa, eddsa, hmac };

struct Algorithm {
  std::string_view name;
  Family family;
  const char* digest;
  std::string_view curve;  // the name of the curve in a JSON web key
  int bits;                // of a curve, or of the shortest secret
};

constexpr std::array<Algorithm, 13> algorithms = {{
    {"RS256", Family::rsa, "SHA256", "", 0},
    {"RS384", Family::rsa, "SHA384", "", 0},
    {"RS512", Family::rsa, "SHA512", "", 0},
    {"PS256", Family::rsa_pss, "SHA256", "", 0},
    {"PS384", Family::rsa_pss, "SHA384", "", 0},
    {"PS512", Family::rsa_pss, "SHA512", "", 0},
    {"ES256", Family::ecdsa, "SHA256", "P-256", 256},
    {"ES384", Family::ecdsa, "SHA384", "P-384", 384},
    {"ES512", Family::ecdsa, "SHA512", "P-521", 521},
    {"EdDSA", Family::eddsa, nullptr, "Ed25519", 256},
    {"HS256", Family::hmac, "SHA256", "", 256},
    {"HS384", Family::hmac, "SHA384", "", 384},
    {"HS512", Family::hmac, "SHA512", "", 512},
}};
constexpr int least_rsa_bits = 2048;

KeyPtr make_key(const char* type, OSSL_PARAM_BLD* builder) {
  const ParametersPtr parameters(OSSL_PARAM_BLD_to_param(builder));
  const KeyContextPtr context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
    return nullptr;
  return KeyPtr(key);
}

// The bytes of a field in base64; empty if it is missing or malformed.
Buffer bytes_of(const Claims& key, std::string_view field) {
  const auto text = key.text(field);
  return text ? from_base64url(*text).value_or(Buffer{}) : Buffer{};
}

const unsigned char* data_of(const Buffer& bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

KeyPtr read_rsa_key(const Claims& key) {
  const Buffer modulus = bytes_of(key, "n"), exponent = bytes_of(key, "e");
  // Refuse very large numbers, because OpenSSL needs much CPU time for them.
  if (modulus.size() > 2048 || exponent.size() > 8) return nullptr;
  const NumberPtr n(BN_bin2bn(data_of(modulus), static_cast<int>(modulus.size()), nullptr));
  const NumberPtr e(BN_bin2bn(data_of(exponent), static_cast<int>(exponent.size()), nullptr));
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  // With the exponent 1, everyone could sign.
  if (n == nullptr || e == nullptr || builder == nullptr || BN_get_word(e.get()) < 3 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) != 1)
    return nullptr;
  KeyPtr made = make_key("RSA", builder.get());
  return made != nullptr && EVP_PKEY_get_bits(made.get()) >= least_rsa_bits ? std::move(made) : nullptr;
}

KeyPtr read_curve_key(const Claims& key) {
  const auto curve = std::ranges::find(algorithms, key.text("crv").value_or("-"), &Algorithm::curve);
  if (curve == algorithms.end() || curve->family != Family::ecdsa) return nullptr;
  const std::size_t length = static_cast<std::size_t>(curve->bits + 7) / 8;
  Buffer point{std::byte{4}};  // 4 means that both coordinates follow
  for (const char* field : {"x", "y"}) {
    // Providers that write a coordinate as a number leave out zeros at its beginning, or add one for the sign.
    const Buffer number = bytes_of(key, field);
    const auto first = std::ranges::find_if(number, [](std::byte each) { return each != std::byte{0}; });
    if (std::cmp_greater(number.end() - first, length)) return nullptr;
    point.resize(point.size() + length);
    std::copy_backward(first, number.end(), point.end());
  }
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  if (builder == nullptr ||
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve->curve.data(), 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) != 1)
    return nullptr;
  return make_key("EC", builder.get());
}

KeyPtr read_key(const Claims& key) {
  const auto type = key.text("kty");
  if (type == "RSA") return read_rsa_key(key);
  if (type == "EC") return read_curve_key(key);
  if (type == "OKP" && (key.text("crv") == "Ed25519" || key.text("crv") == "Ed448")) {
    const Buffer x = bytes_of(key, "x");
    const int curve = key.text("crv") == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_ED25519;
    return KeyPtr(EVP_PKEY_new_raw_public_key(curve, nullptr, data_of(x), x.size()));
  }
  if (const Buffer secret = bytes_of(key, "k"); type == "oct" && secret.size() >= 32)
    return KeyPtr(EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, nullptr, data_of(secret), secret.size()));
  return nullptr;
}

bool is_for_signatures(const Claims& key) {
  const Claim* operations = key.find("key_ops");
  return key.text("use").value_or("sig") == "sig" &&
         (operations == nullptr || !operations->list || std::ranges::count(*operations->list, "verify") > 0);
}

tls::CertificatePtr read_certificate(const std::string& text) {
  const Buffer bytes = from_base64url(text).value_or(Buffer{});
  const unsigned char* at = data_of(bytes);
  return tls::CertificatePtr(bytes.empty() ? nullptr : d2i_X509(nullptr, &at, static_cast<long>(bytes.size())));
}

std::string thumbprint(const X509* certificate, const EVP_MD* digest) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned int size = 0;
  if (X509_digest(certificate, digest, hash.data(), &size) != 1) return "";
  return to_base64url(std::as_bytes(std::span(hash).first(size)));
}

// Whether the header asks for nothing that this code does not do: no token inside the token, and no extension.
bool is_plain_header(const Claims& header) {
  for (const char* name : {"kid", "cty", "x5t", "x5t#S256"})
    if (!header.allows_text(name)) return false;
  const std::string content = header.text("cty").value_or("");
  if (strcasecmp(content.c_str(), "jwt") == 0 || strcasecmp(content.c_str(), "application/jwt") == 0) return false;
  if (const Claim* in_base64 = header.find("b64"); in_base64 != nullptr && !in_base64->is_true) return false;
  return header.allows_list("crit") &&
         std::ranges::all_of(header.list("crit"), [](const std::string& name) { return name == "b64"; });
}

// Whether the field alg of a key names a standard algorithm. Some providers write other names, such as SHA256withRSA.
bool is_standard_algorithm(const std::string& name) {
  return std::ranges::count(algorithms, name, &Algorithm::name) > 0 || name == "RSA1_5" ||
         name.starts_with("RSA-OAEP") || name.starts_with("ECDH-ES");
}

// The type of the key decides which algorithms are allowed, so that no token can choose a weaker check.
bool fits(EVP_PKEY* key, const Algorithm& algorithm) {
  switch (algorithm.family) {
    case Family::rsa:
    case Family::rsa_pss: return EVP_PKEY_is_a(key, "RSA") == 1;
    case Family::ecdsa: return EVP_PKEY_is_a(key, "EC") == 1 && EVP_PKEY_get_bits(key) == algorithm.bits;
    case Family::eddsa: return EVP_PKEY_is_a(key, "ED25519") == 1 || EVP_PKEY_is_a(key, "ED448") == 1;
    case Family::hmac: return EVP_PKEY_is_a(key, "HMAC") == 1;
  }
  return false;
}

// In a token, the two numbers of an ECDSA signature are side by side. OpenSSL expects them in ASN.1.
Buffer to_asn1(const Buffer& signature, const Algorithm& algorithm) {
  const std::size_t half = static_cast<std::size_t>(algorithm.bits + 7) / 8;
  if (signature.size() != 2 * half) return {};
  const std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG_free>> parts(ECDSA_SIG_new());
  BIGNUM* r = BN_bin2bn(data_of(signature), static_cast<int>(half), nullptr);
  BIGNUM* s = BN_bin2bn(data_of(signature) + half, static_cast<int>(half), nullptr);
  if (parts == nullptr || ECDSA_SIG_set0(parts.get(), r, s) != 1) {  // after a success, `parts` owns the numbers
    BN_free(r);
    BN_free(s);
    return {};
  }
  const int size = i2d_ECDSA_SIG(parts.get(), nullptr);
  if (size <= 0) return {};
  Buffer encoded(static_cast<std::size_t>(size));
  auto* at = reinterpret_cast<unsigned char*>(encoded.data());
  return i2d_ECDSA_SIG(parts.get(), &at) == size ? encoded : Buffer{};
}

bool has_hmac_of(EVP_PKEY* key, const Algorithm& algorithm, const JsonWebToken& token, EVP_MD_CTX* context) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> expected{};
  std::size_t size = expected.size(), key_size = 0;
  const auto* text = reinterpret_cast<const unsigned char*>(token.signed_part.data());
  return EVP_PKEY_get_raw_private_key(key, nullptr, &key_size) == 1 &&
         std::cmp_greater_equal(8 * key_size, algorithm.bits) &&
         EVP_DigestSignInit_ex(context, nullptr, algorithm.digest, nullptr, nullptr, key, nullptr) == 1 &&
         EVP_DigestSign(context, expected.data(), &size, text, token.signed_part.size()) == 1 &&
         size == token.signature.size() && CRYPTO_memcmp(expected.data(), token.signature.data(), size) == 0;
}

bool is_signed_by(EVP_PKEY* key, const Algorithm& algorithm, const JsonWebToken& token) {
  const std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  if (context == nullptr) return false;
  if (algorithm.family == Family::hmac) return has_hmac_of(key, algorithm, token, context.get());
  EVP_PKEY_CTX* options = nullptr;
  if (EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr, nullptr, key, nullptr) != 1)
    return false;
  if (algorithm.family == Family::rsa_pss && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1 ||
                                              EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) != 1))
    return false;
  const Buffer signature = algorithm.family == Family::ecdsa ? to_asn1(token.signature, algorithm) : token.signature;
  const Bytes text = as_bytes(token.signed_part);
  return !signature.empty() && EVP_DigestVerify(context.get(), data_of(signature), signature.size(),
                                                reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1;
}

}  // namespace

std::expected<JsonWebKeys, std::string> JsonWebKeys::parse(std::string_view json, Secrets secrets) {
  simdjson::dom::parser parser;
  simdjson::dom::array items;
  if (json.empty() || parser.parse(json.data(), json.size())["keys"].get(items) != simdjson::SUCCESS)
    return std::unexpected("it contains no JSON web keys");
  if (const auto whole = Claims::parse(json); !whole) return std::unexpected(whole.error());
  JsonWebKeys keys;
  std::size_t unusable = 0;
  for (const simdjson::dom::element item : items) {
    const Claims fields = Claims::parse(simdjson::minify(item)).value_or(Claims{});
    if (!is_for_signatures(fields)) continue;
    const auto added = keys.add(fields, secrets);
    ERR_clear_error();
    if (added || ++unusable > max_ignored_lines) continue;
    keys.ignored_.push_back("the key \"" + fields.text("kid").value_or("").substr(0, 100) +
                            "\" is ignored: " + added.error());
  }
  if (unusable > max_ignored_lines)
    keys.ignored_.push_back(counted(unusable - max_ignored_lines, "more key is", "more keys are") + " ignored");
  if (keys.keys_.empty()) keys.ignored_.emplace_back("there is no key for signatures, so every token is refused");
  return keys;
}

std::expected<void, std::string> JsonWebKeys::add(const Claims& fields, Secrets secrets) {
  for (const std::string name : {"kid", "use", "alg", "x5t", "x5t#S256", "x5u"})
    if (!fields.allows_text(name)) return std::unexpected(name + " must be a text");
  for (const std::string name : {"key_ops", "x5c"})
    if (!fields.allows_list(name) || (name == "x5c" && fields.is_null(name)))
      return std::unexpected(name + " must be a list of texts");
  if (fields.text("kty") == "oct" && secrets == Secrets::ignored)
    return std::unexpected("it is a shared secret, which is only accepted from a file");
  Key key{fields.text("kid"), fields.text("alg"), fields.text("x5t"), fields.text("x5t#S256"), read_key(fields)};
  if (key.key == nullptr) {
    return std::unexpected(
        "expected a valid key of the type RSA (2048 bits or more), EC (P-256, P-384, P-521), OKP (Ed25519, Ed448) or "
        "oct (256 bits or more)");
  }
  bool is_first = true;
  for (const std::string& text : fields.list("x5c")) {
    const tls::CertificatePtr certificate = read_certificate(text);
    if (certificate == nullptr) return std::unexpected("a certificate in x5c is malformed");
    if (!std::exchange(is_first, false)) continue;
    const EVP_PKEY* certified = X509_get0_pubkey(certificate.get());
    if (certified == nullptr || EVP_PKEY_eq(certified, key.key.get()) != 1)
      return std::unexpected("the first certificate in x5c is for another key");
    if (!key.sha1_thumbprint) key.sha1_thumbprint = thumbprint(certificate.get(), EVP_sha1());
    if (!key.sha256_thumbprint) key.sha256_thumbprint = thumbprint(certificate.get(), EVP_sha256());
  }
  keys_.push_back(std::move(key));
  return {};
}

JsonWebKeys::Result JsonWebKeys::verify(const JsonWebToken& token) const {
  const auto name = token.header.text("alg");
  const auto algorithm = std::ranges::find(algorithms, name.value_or(""), &Algorithm::name);
  if (algorithm == algorithms.end() || !is_plain_header(token.header)) return Result::invalid;
  const auto id = token.header.text("kid"), sha1 = token.header.text("x5t"), sha256 = token.header.text("x5t#S256");
  const auto differ = [](const auto& a, const auto& b) { return a && b && a != b; };
  std::vector<const Key*> matching;
  for (const Key& key : keys_) {
    if ((id && key.id != id) || differ(sha1, key.sha1_thumbprint) || differ(sha256, key.sha256_thumbprint)) continue;
    if (fits(key.key.get(), *algorithm)) matching.push_back(&key);
  }
  for (const Key* key : matching) {
    if (differ(key->algorithm, name) && (matching.size() > 1 || is_standard_algorithm(*key->algorithm))) continue;
    const bool is_valid = is_signed_by(key->key.get(), *algorithm, token);
    ERR_clear_error();
    return is_valid ? Result::valid : Result::invalid;
  }
  // Reading the keys of a provider again would never bring a shared secret.
  return algorithm->family == Family::hmac ? Result::invalid : Result::no_key;
}

}  // namespace hayward::net::sasl
