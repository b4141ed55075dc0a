// Parses the option `--add-scram` of `hayward format` into a SCRAM credential.
// Owner: tools. Runs on the main thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/runtime/bytes.h"

namespace hayward::tools {

struct ScramCredential {
  std::string name;
  std::int8_t mechanism = 0;  // 1: SCRAM-SHA-256, 2: SCRAM-SHA-512
  std::int32_t iterations = 4096;
  Buffer salt, stored_key, server_key;
};

// Parses "SCRAM-SHA-256=[name=alice,password=secret]", the form of kafka-storage. Optional: iterations (4096 to 16384)
// and salt (base64; random if absent). Instead of password there can be saltedpassword (base64), which needs a salt.
// Throws Stop.
ScramCredential parse_scram(std::string_view argument);

}  // namespace hayward::tools
