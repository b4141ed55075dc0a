// Reads Java's own key store format, JKS, for which no library exists.
// Owner: tools/server/security/key_store. Runs at start-up.
#pragma once

#include "schemas/runtime/bytes.h"
#include "tools/server/security/key_store/store_content.h"

namespace hayward::key_store {

bool is_jks(Bytes file);
// Without a store password the integrity of the file is not checked, as in Java.
Result read_jks(Bytes file, const Passwords& passwords);

}  // namespace hayward::key_store
