// Revocations: decides from a set of revocation lists whether a chain of certificates is still good.
//
// OpenSSL's own check refuses much that Java accepts: it demands a list for the trusted certificate too, allows no
// difference of clocks, and reads only one list of an authority. So OpenSSL only decodes the lists and checks their
// signatures, and there are two rules:
// - A certificate is revoked if any list of its authority names it, even a list that is not valid now. Only a newer
//   current list of the same series can take that back.
// - Otherwise it is good if current complete lists would have named it, whatever the reason of the revocation.
// Owner: CurrentRevocations; never changes. Any thread may use it.
#pragma once

#include <cstdint>
#include <vector>

#include "net/tls/identity.h"
#include "net/tls/revocation_list.h"

namespace hayward::net::tls {

class Revocations {
 public:
  using Chain = std::vector<X509*>;  // each certificate is followed by its issuer

  // `more_certificates` are not trusted. They are those of keys that sign only lists, and of their issuers.
  // The last `kept_lists` lists are from an earlier file.
  Revocations(RevocationLists lists, const std::vector<CertificatePtr>& more_certificates, const Identity& identity,
              std::size_t kept_lists = 0);

  // Returns X509_V_OK, or the reason to refuse the chain. Its signatures must have been verified.
  int check(const Chain& chain, std::int64_t now_s) const;

  const RevocationLists& lists() const { return lists_; }
  // The chain from `certificate` to a trusted one, through certificates of the configuration; empty if there is none.
  Chain chain_of(X509* certificate) const;
  // True if the configuration shows who should have signed the list, or must show it, but that key has not signed it.
  bool lacks_signer(const RevocationList& list) const;

 private:
  struct SignedList;

  bool is_trusted(const X509* certificate) const;
  bool counts_only_own_key(X509* certificate, X509* issuer, std::int64_t now_s) const;
  int check(const Chain& chain, std::int64_t now_s, bool checks_signers) const;
  int check_certificate(const Chain& chain, std::size_t depth, std::int64_t now_s, bool checks_signers) const;
  SignedList find_signer(const RevocationList& list, const Chain& chain, std::size_t depth, std::int64_t now_s,
                         bool checks_signers) const;

  RevocationLists lists_;
  std::size_t kept_lists_;
  std::vector<CertificatePtr> trusted_;
  std::vector<CertificatePtr> known_;  // the trusted ones, and then all others of the configuration
  std::vector<Chain> signers_;         // the chains of those that may sign lists and have signed one
};

}  // namespace hayward::net::tls
