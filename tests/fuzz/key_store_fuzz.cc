// Reads arbitrary bytes as key stores and trust stores: JKS, PKCS12 and PEM. An encrypted PKCS12 or PEM file says how
// many iterations its decryption needs. The fuzzer could change this number so that decryption takes hours, so the
// corpus contains no such file.
// links: hayward_key_store
#include <openssl/sha.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tools/server/security/key_store/jks.h"
#include "tools/server/security/key_store/pem.h"
#include "tools/server/security/key_store/pkcs12.h"

namespace {

using namespace hayward;
using namespace hayward::key_store;

void check(const Result& result) {
  if (!result) return;
  // If the reader returns a key, it must also return the certificate of the key.
  if (result->key != nullptr && result->chain.empty()) std::abort();
  const auto is_missing = [](const auto& certificate) { return certificate == nullptr; };
  if (std::ranges::any_of(result->chain, is_missing) || std::ranges::any_of(result->trusted, is_missing)) std::abort();
}

// A JKS file ends with a hash of its password and its content. Returns `file` with the correct hash, because a file
// with a wrong hash is refused immediately.
std::string with_hash(std::string_view file) {
  using namespace std::string_view_literals;
  std::string content(file.substr(0, file.size() - std::min<std::size_t>(file.size(), SHA_DIGEST_LENGTH)));
  const std::string hashed = std::string("\0s\0e\0c\0r\0e\0tMighty Aphrodite"sv) + content;
  unsigned char hash[SHA_DIGEST_LENGTH];
  SHA1(reinterpret_cast<const unsigned char*>(hashed.data()), hashed.size(), hash);
  return content.append(reinterpret_cast<const char*>(hash), sizeof hash);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes file = std::as_bytes(std::span(data, size));
  const std::string_view text = as_text(file);
  if (is_jks(file)) {
    check(read_jks(file, {}));
    const std::string intact = with_hash(text);
    check(read_jks(std::as_bytes(std::span(intact)), {"secret", "another"}));
  } else {
    check(read_pkcs12(file, {"secret", std::nullopt}));
    check(read_pem_certificates(text));
    check(read_pem_key(text, text, std::nullopt));
  }
  return 0;
}
