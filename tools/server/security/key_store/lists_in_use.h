// ListsInUse: the revocation lists of one listener while their file changes, and what the operator must know about
// them.
//
// Without a current list, all certificates of an authority are refused. So an old list stays in use until it expires,
// unless the new file has a list that can take its place. The lists of the new file are always added: their revocations
// count at once, and a list whose time has not yet come takes over by itself.
// Runs on the thread of Certificates.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "net/tls/revocations.h"
#include "tools/server/security/key_store/revocation_lists.h"

namespace hayward::key_store {

class ListsInUse {
 public:
  void set_file(RevocationFile file) { file_ = std::move(file); }
  // Combines the file with these stores and with the lists that were used so far. Returns what to say about it once.
  std::vector<std::string> renew(const net::tls::Identity& identity, std::int64_t now_s);
  // Null before the first renew().
  std::shared_ptr<const net::tls::Revocations> revocations() const { return revocations_; }

  // A text for each list that is not valid, or will soon not be.
  std::vector<std::string> warnings(std::int64_t now_s) const;
  // A text for each certificate of this node that the lists refuse. Then they refuse those of the other nodes too, or
  // the other nodes refuse this one.
  std::vector<std::string> errors(std::int64_t now_s) const;

 private:
  net::tls::RevocationLists lists_to_keep(const net::tls::Revocations& next, std::int64_t now_s) const;

  RevocationFile file_;
  net::tls::RevocationLists kept_;  // from earlier files
  std::shared_ptr<const net::tls::Revocations> revocations_;
  std::vector<std::vector<net::tls::CertificatePtr>> own_chains_;  // those that end at a trusted certificate
};

}  // namespace hayward::key_store
