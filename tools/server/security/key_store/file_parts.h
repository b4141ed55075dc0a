// Splits a file of keys, certificates or revocation lists into its parts, so that a reader can account for each of
// them.
//
// People join such files with `cat`. So a file can mix PEM and DER, and have comments anywhere. Only comments are left
// out. What is damaged becomes a part too, and so does text in UTF-16, which Kafka cannot read either.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "net/tls/openssl.h"
#include "schemas/runtime/bytes.h"

namespace hayward::key_store {

struct FilePart {
  enum class Form : std::uint8_t {
    pem,
    utf16,        // text that is not read
    shared_line,  // PEM, and another block begins on the same line
    der,
    damaged,  // a block that is incomplete or not in base64, or binary data of an unknown kind
  };

  Form form = Form::pem;
  std::string place;  // for example "line 12" or "byte 700"
  std::string label;  // for example "ENCRYPTED PRIVATE KEY"; "" outside of a block
  Buffer content{};   // of a block
  // What the bytes are, whatever the label says. A PKCS7 bundle can have several of each.
  std::vector<net::tls::CertificatePtr> certificates{};
  std::vector<net::tls::RevocationListPtr> lists{};
  bool has_unknown_bytes = false;  // in a block, besides the above
};

inline constexpr const char* save_as_utf8 = "is in UTF-16. Save the file as UTF-8";

std::vector<FilePart> split_file(std::string_view file);

// For example "the block X509 CRL at line 12". It shows nothing of the content, which can be secret.
std::string describe(const FilePart& part);

}  // namespace hayward::key_store
