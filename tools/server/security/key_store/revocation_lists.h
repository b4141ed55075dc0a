// Reads the file that hayward.ssl.crl.location names. Each list in it (CRL) is signed by an authority, and names the
// certificates that this authority has revoked. Hayward never downloads a list, so no handshake waits for another
// server.
// Owner: tools/server/security/key_store. Runs on any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "net/tls/openssl.h"

namespace hayward::key_store {

using RevocationLists = std::vector<net::tls::RevocationListPtr>;

// The file has one or more lists, all as PEM or all as DER. An empty or partly damaged file is an error.
std::expected<RevocationLists, std::string> read_revocation_lists(const std::string& path);

// Returns a text for each list that has expired, or is in the last tenth of its time.
std::vector<std::string> revocation_list_warnings(const RevocationLists& lists, std::int64_t now_s);

}  // namespace hayward::key_store
