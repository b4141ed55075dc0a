// SHA-2 hashes and HMACs as pure functions, computed by OpenSSL's libcrypto (docs/internals/decisions/0008).
// Owner: engine/base. Runs on any shard.
#pragma once

#include <cstdint>

#include "schemas/runtime/bytes.h"

namespace hayward {

enum class Hash : std::uint8_t { sha256, sha512 };

Buffer hash_of(Hash hash, Bytes data);
// The key may be empty.
Buffer hmac_of(Hash hash, Bytes key, Bytes data);

}  // namespace hayward
