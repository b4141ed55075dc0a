// Reads the file that hayward.ssl.crl.location names. Each list in it (CRL) is signed by an authority, and names the
// certificates that this authority has revoked. Hayward never downloads a list, so no handshake waits for another
// server.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "net/tls/revocation_list.h"

namespace hayward::key_store {

struct RevocationFile {
  net::tls::RevocationLists lists;
  std::vector<net::tls::CertificatePtr> certificates;  // of keys that sign lists; they are not trusted
  std::vector<std::string> notes;                      // what else the file contains
};

// The file has one or more lists, as PEM, DER or PKCS7 in any order. An empty file is an error, and so is any damaged
// part that may have been a list.
std::expected<RevocationFile, std::string> read_revocation_lists(const std::string& path);

}  // namespace hayward::key_store
