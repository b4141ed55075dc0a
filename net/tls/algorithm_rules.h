// AlgorithmRules: the algorithms that TLS must not use, in the syntax of Java's jdk.tls.disabledAlgorithms and
// jdk.certpath.disabledAlgorithms. An example is "TLSv1.2, CBC, RSA keySize < 2048, SHA1 usage TLSClient".
//
// In Java, one thing has many names: a cipher suite is also disabled by the name of its key exchange, cipher, mode or
// hash. So each question lists all names of a thing, and the thing is refused if a rule applies to one of them.
// Owner: TlsContext; never changes. Any shard may use it.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "net/tls/openssl.h"

namespace hayward::net::tls {

struct AlgorithmUse {
  std::vector<std::string> names;
  int key_bits = 0;                   // 0: the thing is not a key
  std::vector<std::string> usages{};  // for example "TLSClient"
  bool by_public_authority = false;
};

AlgorithmUse use_of_key(const EVP_PKEY* key);
AlgorithmUse use_of_signature(X509* certificate);
// `suite` is a standard name, for example TLS_AES_128_GCM_SHA256.
AlgorithmUse use_of_cipher_suite(const std::string& suite);

class AlgorithmRules {
 public:
  // The error contains the rule that is not understood.
  static std::expected<AlgorithmRules, std::string> parse(std::string_view text);

  void add(const AlgorithmRules& more) { rules_.insert(rules_.end(), more.rules_.begin(), more.rules_.end()); }
  bool permit(const AlgorithmUse& use) const;

 private:
  struct Rule {
    std::string name;                                                  // '*' stands for any text
    std::vector<std::function<bool(const AlgorithmUse&)>> conditions;  // the rule applies if all of them are true
  };
  std::vector<Rule> rules_;
};

}  // namespace hayward::net::tls
