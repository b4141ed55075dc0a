// Reads PKCS12 files (.p12, .pfx) as Java does, including files that were written by old tools.
// Owner: tools/server/security/key_store. Runs at start-up.
#pragma once

#include "schemas/runtime/bytes.h"
#include "tools/server/security/key_store/store_content.h"

namespace hayward::key_store {

// Java trusts a certificate only if `keytool` marked it as trusted. The files that `openssl pkcs12 -nokeys`
// writes lack the mark, so none of their certificates is trusted. Without a password, encrypted parts of the file are
// skipped.
Result read_pkcs12(Bytes file, const Passwords& passwords);

}  // namespace hayward::key_store
