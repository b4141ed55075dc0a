// RevocationList: one list of revoked certificates (a CRL, RFC 5280), and what it says about a certificate.
// Owner: shared by the Revocations that use it. Any thread may use it.
#pragma once

#include <openssl/x509v3.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/tls/openssl.h"

namespace hayward::net::tls {

class RevocationList {
 public:
  // Like Java, allows the clock of an authority to differ by this much in both directions.
  static constexpr std::int64_t clock_tolerance_s = std::int64_t{15} * 60;
  // An authority may write a list for each reason of revocation. This has one bit for each reason.
  static constexpr unsigned all_reasons = 0x1FE;

  enum class Entry : std::uint8_t { none, revoked, on_hold, released };

  explicit RevocationList(RevocationListPtr list);

  const X509_NAME* issuer() const { return X509_CRL_get_issuer(list_.get()); }
  // Lists with the same issuer and the same scope are generations of one series.
  const std::string& series() const { return series_; }
  std::int64_t start_s() const { return start_s_; }
  std::optional<std::int64_t> end_s() const { return end_s_; }
  bool is_early(std::int64_t now_s) const { return now_s + clock_tolerance_s < start_s_; }
  bool is_expired(std::int64_t now_s) const { return end_s_ && now_s - clock_tolerance_s > *end_s_; }
  bool is_current(std::int64_t now_s) const { return !is_early(now_s) && !is_expired(now_s); }
  // False if the dates and the numbers of the two lists contradict each other.
  bool is_newer_than(const RevocationList& other) const;
  bool is_same(const RevocationList& other) const { return X509_CRL_match(list_.get(), other.list_.get()) == 0; }

  // A delta list has only the changes since a complete list.
  bool is_delta() const { return is_delta_; }
  // An indirect list may name the certificates of other authorities.
  bool is_indirect() const { return scope_ != nullptr && scope_->indirectCRL > 0; }
  // False if the list has a critical extension that is unknown or damaged.
  bool is_understood() const { return is_understood_; }
  // Whether a certificate that the list does not name is good.
  bool is_complete() const { return is_understood_ && !is_delta_; }
  // The identifier of the key that has signed the list; "" if the list does not have it.
  const std::string& key_id() const { return key_id_; }

  // Whether the issuer of this list is that of the certificate, or the certificate names it as its source of lists.
  bool speaks_for(X509* certificate) const;
  // The reasons for which this list would name the certificate; 0 if the certificate is outside of its scope.
  unsigned reasons_for(X509* certificate) const;
  Entry entry_for(X509* certificate, std::int64_t now_s) const;

  // Checks the signature only once for each key, because a list can have many megabytes. So that the memory is bounded,
  // pass only certificates of the configuration or of a verified chain.
  bool is_signed_by(X509* certificate) const;
  // A certificate for which is_signed_by() has been true, or null.
  CertificatePtr known_signer() const;

 private:
  bool is_at(const DIST_POINT& point, X509* certificate) const;

  RevocationListPtr list_;
  std::unique_ptr<ISSUING_DIST_POINT, Free<ISSUING_DIST_POINT_free>> scope_;  // null: all certificates of the issuer
  std::unique_ptr<ASN1_INTEGER, Free<ASN1_INTEGER_free>> number_;             // may be null
  std::string series_;
  std::string key_id_;
  std::int64_t start_s_ = 0;
  std::optional<std::int64_t> end_s_;
  bool is_delta_ = false;
  bool is_understood_ = true;
  mutable std::mutex mutex_;                                         // guards the member below
  mutable std::vector<std::pair<CertificatePtr, bool>> signatures_;  // the results of is_signed_by()
};

using RevocationLists = std::vector<std::shared_ptr<const RevocationList>>;

// Seconds since 1970; 0 if the time is damaged.
std::int64_t seconds_of(const ASN1_TIME* time);

}  // namespace hayward::net::tls
