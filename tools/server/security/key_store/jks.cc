#include "tools/server/security/key_store/jks.h"

#include <openssl/crypto.h>
#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

#include "engine/base/unicode.h"
#include "schemas/runtime/reader.h"
#include "tools/server/security/key_store/store_algorithms.h"

namespace hayward::key_store {
namespace {

using Digest = std::array<std::byte, SHA_DIGEST_LENGTH>;

constexpr std::uint32_t magic = 0xFEEDFEED;
constexpr std::int32_t key_entry = 1;
constexpr std::int32_t certificate_entry = 2;

// Java hashes the password as UTF-16, high byte first.
Buffer password_bytes(std::string_view password) {
  Buffer out;
  for (const char16_t unit : to_utf16(password)) {
    out.push_back(static_cast<std::byte>(unit >> 8));
    out.push_back(static_cast<std::byte>(unit & 0xFF));
  }
  return out;
}

Digest sha1(std::initializer_list<Bytes> parts) {
  Buffer joined;
  for (const Bytes part : parts) joined.insert(joined.end(), part.begin(), part.end());
  Digest digest{};
  const StoreAlgorithms algorithms;
  SHA1(reinterpret_cast<const unsigned char*>(joined.data()), joined.size(),
       reinterpret_cast<unsigned char*>(digest.data()));
  OPENSSL_cleanse(joined.data(), joined.size());
  return digest;
}

bool is_intact(Bytes file, const std::string& password) {
  static constexpr std::string_view salt = "Mighty Aphrodite";
  if (file.size() < SHA_DIGEST_LENGTH) return false;
  const Bytes content = file.first(file.size() - SHA_DIGEST_LENGTH);
  const Digest digest = sha1({password_bytes(password), std::as_bytes(std::span(salt)), content});
  return CRYPTO_memcmp(digest.data(), file.data() + content.size(), digest.size()) == 0;
}

// A key is encrypted by XOR with a stream of hashes: hash 1 is SHA-1(password + salt), hash n is SHA-1(password + hash
// n-1). The encrypted key is followed by SHA-1(password + decrypted key).
std::optional<Buffer> decrypt_key(Bytes encrypted, const std::string& password) {
  constexpr std::size_t salt_bytes = 20;
  if (encrypted.size() < salt_bytes + SHA_DIGEST_LENGTH) return std::nullopt;
  const Buffer secret = password_bytes(password);
  const Bytes body = encrypted.subspan(salt_bytes, encrypted.size() - salt_bytes - SHA_DIGEST_LENGTH);
  const Bytes check = encrypted.last(SHA_DIGEST_LENGTH);
  Buffer key(body.begin(), body.end());
  Digest hash;
  std::memcpy(hash.data(), encrypted.data(), hash.size());
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (i % hash.size() == 0) hash = sha1({secret, hash});
    key[i] ^= hash[i % hash.size()];
  }
  const Digest expected = sha1({secret, key});
  if (CRYPTO_memcmp(expected.data(), check.data(), expected.size()) != 0) return std::nullopt;
  return key;
}

net::tls::KeyPtr read_key(Bytes entry, const std::string& password) {
  const auto* at = reinterpret_cast<const unsigned char*>(entry.data());
  const std::unique_ptr<X509_SIG, net::tls::Free<X509_SIG_free>> info(
      d2i_X509_SIG(nullptr, &at, static_cast<long>(entry.size())));
  if (info == nullptr) return nullptr;
  const ASN1_OCTET_STRING* encrypted = nullptr;
  X509_SIG_get0(info.get(), nullptr, &encrypted);
  const std::optional<Buffer> key =
      decrypt_key(Bytes(reinterpret_cast<const std::byte*>(ASN1_STRING_get0_data(encrypted)),
                        static_cast<std::size_t>(ASN1_STRING_length(encrypted))),
                  password);
  if (!key) return nullptr;
  const auto* plain = reinterpret_cast<const unsigned char*>(key->data());
  return net::tls::KeyPtr(d2i_AutoPrivateKey(nullptr, &plain, static_cast<long>(key->size())));
}

net::tls::CertificatePtr read_certificate(Reader& reader) {
  reader.read_raw(static_cast<std::uint16_t>(reader.read_i16()));  // "X.509"
  const Bytes encoded = reader.read_raw(static_cast<std::size_t>(std::max(reader.read_i32(), 0)));
  const auto* at = reinterpret_cast<const unsigned char*>(encoded.data());
  return reader.ok() ? net::tls::CertificatePtr(d2i_X509(nullptr, &at, static_cast<long>(encoded.size()))) : nullptr;
}

}  // namespace

bool is_jks(Bytes file) {
  Reader reader(file);
  const auto first = static_cast<std::uint32_t>(reader.read_i32());
  return reader.ok() && first == magic;
}

Result read_jks(Bytes file, const Passwords& passwords) {
  static constexpr const char* damaged = "Invalid keystore format";
  StoreContent content;
  bool has_locked_key = false;
  Reader reader(file);
  reader.read_i32();  // magic
  reader.read_i32();  // version
  const std::int32_t entries = reader.read_i32();
  for (std::int32_t i = 0; i < entries && reader.ok(); ++i) {
    const std::int32_t type = reader.read_i32();
    const Bytes alias = reader.read_raw(static_cast<std::uint16_t>(reader.read_i16()));
    reader.read_i64();  // time
    if (type == certificate_entry) {
      if (auto certificate = read_certificate(reader)) content.trusted.push_back(std::move(certificate));
      else return std::unexpected(damaged);
      continue;
    }
    if (type != key_entry) return std::unexpected(damaged);
    const Bytes key = reader.read_raw(static_cast<std::size_t>(std::max(reader.read_i32(), 0)));
    const std::int32_t certificates = reader.read_i32();
    std::vector<net::tls::CertificatePtr> chain;
    for (std::int32_t k = 0; k < certificates && reader.ok(); ++k) {
      chain.push_back(read_certificate(reader));
      if (chain.back() == nullptr) return std::unexpected(damaged);
    }
    if (chain.empty()) return std::unexpected(damaged);
    // Java also trusts the certificate that belongs to a private key in the file.
    content.trusted.push_back(net::tls::share(chain.front().get()));
    if (!passwords.reads_keys || !passwords.store) continue;
    net::tls::KeyPtr decrypted = read_key(key, passwords.key.value_or(*passwords.store));
    has_locked_key = has_locked_key || decrypted == nullptr;
    if (decrypted == nullptr) content.notes.push_back(locked_key_note(std::string(as_text(alias))));
    else content.add({std::move(decrypted), std::move(chain), std::string(as_text(alias))});
  }
  if (!reader.ok()) return std::unexpected(damaged);
  const std::size_t rest = reader.remaining() - std::min<std::size_t>(reader.remaining(), SHA_DIGEST_LENGTH);
  if (passwords.store && !is_intact(file.first(file.size() - rest), *passwords.store)) {
    return std::unexpected("Keystore was tampered with, or password was incorrect");
  }
  if (rest > 0) content.notes.push_back(std::to_string(rest) + std::string(bytes_after_store));
  if (has_locked_key && content.key == nullptr) return std::unexpected("Cannot recover key");
  return content;
}

}  // namespace hayward::key_store
