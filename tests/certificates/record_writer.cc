#include "tests/certificates/record_writer.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

#include <memory>

#include "schemas/runtime/assert.h"

namespace hayward::test {
namespace {

// Derives a key of TLS 1.3 from a secret (RFC 8446, section 7.1).
Buffer derive(Buffer secret, std::string label, std::size_t size) {
  int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
  std::string digest = "SHA256", prefix = "tls13 ";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret.data(), secret.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_PREFIX, prefix.data(), prefix.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_LABEL, label.data(), label.size()),
      OSSL_PARAM_construct_end()};
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf(EVP_KDF_fetch(nullptr, "TLS13-KDF", nullptr),
                                                              EVP_KDF_free);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(EVP_KDF_CTX_new(kdf.get()), EVP_KDF_CTX_free);
  Buffer key(size);
  const int derived = EVP_KDF_derive(context.get(), reinterpret_cast<unsigned char*>(key.data()), size, parameters);
  HAYWARD_ASSERT(derived == 1, "OpenSSL derives the key");
  return key;
}

}  // namespace

RecordWriter::RecordWriter(const std::string& secret, std::uint64_t number) : number_(number) {
  for (std::size_t at = 0; at < secret.size(); at += 2)
    secret_.push_back(static_cast<std::byte>(std::stoi(secret.substr(at, 2), nullptr, 16)));
}

std::string RecordWriter::record(char type, std::string_view content) {
  constexpr int header_bytes = 5, tag_bytes = 16;
  const Buffer key = derive(secret_, "key", 16);
  Buffer nonce = derive(secret_, "iv", 12);
  for (std::size_t i = 0; i < 8; ++i) nonce[11 - i] ^= static_cast<std::byte>(number_ >> (8 * i));
  ++number_;
  const int text_bytes = static_cast<int>(content.size()) + 1, length = text_bytes + tag_bytes;
  std::string whole = {application_data, 3, 3, static_cast<char>(length >> 8), static_cast<char>(length)};
  whole.append(content).append(1, type).append(tag_bytes, 0);
  auto* const header = reinterpret_cast<unsigned char*>(whole.data());
  auto* const text = header + header_bytes;
  const auto bytes = [](const Buffer& from) { return reinterpret_cast<const unsigned char*>(from.data()); };
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(EVP_CIPHER_CTX_new(),
                                                                                EVP_CIPHER_CTX_free);
  int size = 0;
  EVP_EncryptInit_ex(context.get(), EVP_aes_128_gcm(), nullptr, bytes(key), bytes(nonce));
  EVP_EncryptUpdate(context.get(), nullptr, &size, header, header_bytes);
  EVP_EncryptUpdate(context.get(), text, &size, text, text_bytes);
  EVP_EncryptFinal_ex(context.get(), text + text_bytes, &size);
  EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, tag_bytes, text + text_bytes);
  return whole;
}

void RecordWriter::update_key() {
  secret_ = derive(secret_, "traffic upd", secret_.size());
  number_ = 0;
}

}  // namespace hayward::test
