#include "tools/server/security/key_store/pem.h"

#include <openssl/pkcs12.h>

#include <algorithm>
#include <cctype>
#include <string>
#include <utility>

#include "engine/base/base64.h"
#include "schemas/runtime/bytes.h"
#include "tools/server/security/key_store/pkcs12.h"

namespace hayward::key_store {
namespace {

struct Block {
  std::string label;  // for example "ENCRYPTED PRIVATE KEY"
  Buffer content;
};

std::optional<Buffer> decode_body(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](unsigned char c) { return std::isspace(c); });
  return digits.empty() ? std::nullopt : from_base64(digits);
}

// Returns all blocks whose label contains `name`. If several blocks are on one line, returns only the last one, like
// Kafka.
std::vector<Block> find_blocks(std::string_view text, std::string_view name) {
  static constexpr std::string_view begin = "-----BEGIN ";
  static constexpr std::string_view end = "-----END ";
  std::vector<Block> blocks;
  while (true) {
    std::size_t at = text.find(begin);
    if (at == std::string_view::npos) return blocks;
    const std::string_view line = text.substr(at, text.find_first_of("\r\n", at) - at);
    at += line.rfind(begin);
    const std::size_t label_at = at + begin.size();
    const std::size_t label_end = text.find("-----", label_at);
    if (label_end == std::string_view::npos) return blocks;
    const std::string_view label = text.substr(label_at, label_end - label_at);
    const std::size_t body_at = label_end + 5;
    const std::size_t body_end = text.find(end, body_at);
    if (body_end == std::string_view::npos) return blocks;
    if (label.contains(name)) {
      if (auto content = decode_body(text.substr(body_at, body_end - body_at))) {
        blocks.push_back({std::string(label), std::move(*content)});
      }
    }
    text.remove_prefix(body_end + end.size());
  }
}

std::expected<std::vector<net::tls::CertificatePtr>, std::string> read_certificates(std::string_view text) {
  const std::vector<Block> blocks = find_blocks(text, "CERTIFICATE");
  if (blocks.empty()) return std::unexpected("No matching CERTIFICATE entries in PEM file");
  std::vector<net::tls::CertificatePtr> certificates;
  for (const Block& block : blocks) {
    const auto* at = reinterpret_cast<const unsigned char*>(block.content.data());
    certificates.emplace_back(d2i_X509(nullptr, &at, static_cast<long>(block.content.size())));
    if (certificates.back() == nullptr) return std::unexpected("a certificate in the PEM text is damaged");
  }
  return certificates;
}

net::tls::KeyPtr decode_key(const Block& block, const std::optional<std::string>& password) {
  const auto* at = reinterpret_cast<const unsigned char*>(block.content.data());
  const auto size = static_cast<long>(block.content.size());
  if (!password) return net::tls::KeyPtr(d2i_AutoPrivateKey(nullptr, &at, size));
  load_old_algorithms();  // Java 17 reads only keys with an old encryption, so such keys are in use
  const std::unique_ptr<X509_SIG, net::tls::Free<X509_SIG_free>> encrypted(d2i_X509_SIG(nullptr, &at, size));
  if (encrypted == nullptr) return nullptr;
  const std::unique_ptr<PKCS8_PRIV_KEY_INFO, net::tls::Free<PKCS8_PRIV_KEY_INFO_free>> info(
      PKCS8_decrypt(encrypted.get(), password->data(), static_cast<int>(password->size())));
  return net::tls::KeyPtr(info == nullptr ? nullptr : EVP_PKCS82PKEY(info.get()));
}

}  // namespace

Result read_pem_certificates(std::string_view text) {
  auto certificates = read_certificates(text);
  if (!certificates) return std::unexpected(certificates.error());
  StoreContent content;
  content.trusted = std::move(*certificates);
  return content;
}

Result read_pem_key(std::string_view key, std::string_view chain, const std::optional<std::string>& key_password) {
  const std::vector<Block> keys = find_blocks(key, "PRIVATE KEY");
  if (keys.empty()) return std::unexpected("No matching PRIVATE KEY entries in PEM file");
  if (keys.size() > 1)
    return std::unexpected("Expected one PRIVATE KEY entry, but found " + std::to_string(keys.size()));
  StoreContent content;
  content.key = decode_key(keys.front(), key_password);
  if (content.key == nullptr) return std::unexpected("Private key could not be loaded");
  auto certificates = read_certificates(chain);
  if (!certificates) return std::unexpected(certificates.error());
  content.chain = std::move(*certificates);
  return content;
}

}  // namespace hayward::key_store
