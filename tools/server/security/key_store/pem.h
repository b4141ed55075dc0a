// Reads keys and certificates from PEM text as Kafka does: ignores text around the blocks, and accepts a block on a
// single line. The notes of the result name each part that is not used.
// Owner: tools/server/security/key_store. Runs at start-up.
#pragma once

#include <string_view>

#include "tools/server/security/key_store/store_content.h"

namespace hayward::key_store {

// Reads all certificates in `text`. The field `trusted` of the result contains them.
Result read_pem_certificates(std::string_view text);
// A private key and the chain of its certificate. `key_password` is needed if, and only if, the key is encrypted.
Result read_pem_key(std::string_view key, std::string_view chain, const std::optional<std::string>& key_password);

}  // namespace hayward::key_store
