// Encrypts records of TLS 1.3 with any content. OpenSSL writes only correct messages, and never splits a short one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "schemas/runtime/bytes.h"

namespace hayward::test {

// Only for the cipher suite TLS_AES_128_GCM_SHA256.
class RecordWriter {
 public:
  static constexpr char handshake = 22, application_data = 23;

  // `secret` is a traffic secret in hexadecimal digits, as in OpenSSL's key log. `number` is that of the next record.
  explicit RecordWriter(const std::string& secret, std::uint64_t number = 0);

  std::string record(char type, std::string_view content);
  // Call this after a KeyUpdate message.
  void update_key();

 private:
  Buffer secret_;
  std::uint64_t number_;
};

}  // namespace hayward::test
