#include "net/tls/revocation_list.h"

#include <algorithm>
#include <cctype>
#include <ctime>

#include "schemas/runtime/assert.h"

namespace hayward::net::tls {
namespace {

using DistributionPoints = std::unique_ptr<CRL_DIST_POINTS, Free<CRL_DIST_POINTS_free>>;
using GeneralNames = std::vector<GENERAL_NAME>;  // they point into other objects

std::string bytes_in(const ASN1_STRING* text) {
  if (text == nullptr || ASN1_STRING_length(text) <= 0) return "";
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(ASN1_STRING_length(text))};
}

DistributionPoints distribution_points_of(const X509* certificate) {
  return DistributionPoints(
      static_cast<CRL_DIST_POINTS*>(X509_get_ext_d2i(certificate, NID_crl_distribution_points, nullptr, nullptr)));
}

GeneralNames general_names(const X509_NAME* name) {
  GENERAL_NAME general{};
  GENERAL_NAME_set0_value(&general, GEN_DIRNAME, const_cast<X509_NAME*>(name));
  return {general};
}

GeneralNames general_names(const GENERAL_NAMES* names) {
  GeneralNames all;
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) all.push_back(*sk_GENERAL_NAME_value(names, i));
  return all;
}

// A relative name counts only after DIST_POINT_set_dpname().
GeneralNames general_names(const DIST_POINT_NAME& point) {
  if (point.type == 0) return general_names(point.name.fullname);
  return point.dpname == nullptr ? GeneralNames{} : general_names(point.dpname);
}

bool have_common_name(const GeneralNames& some, const GeneralNames& others) {
  const auto is_equal = [](GENERAL_NAME a, GENERAL_NAME b) {
    if (a.type != GEN_URI || b.type != GEN_URI) return GENERAL_NAME_cmp(&a, &b) == 0;
    const auto lower = [](unsigned char c) { return std::tolower(c); };
    return std::ranges::equal(bytes_in(a.d.ia5), bytes_in(b.d.ia5), {}, lower, lower);
  };
  return std::ranges::find_first_of(some, others, is_equal) != some.end();
}

unsigned reasons_in(const ASN1_BIT_STRING* flags) {
  if (flags == nullptr) return RevocationList::all_reasons;
  unsigned reasons = 0;
  for (int bit = 1; bit <= 8; ++bit)
    if (ASN1_BIT_STRING_get_bit(flags, bit) == 1) reasons |= 1U << bit;
  return reasons;
}

}  // namespace

std::int64_t seconds_of(const ASN1_TIME* time) {
  tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

RevocationList::RevocationList(RevocationListPtr list) : list_(std::move(list)) {
  HAYWARD_ASSERT(list_ != nullptr, "the list has been decoded");
  X509_CRL* own = list_.get();
  const auto decode = [own](int type) { return X509_CRL_get_ext_d2i(own, type, nullptr, nullptr); };
  scope_.reset(static_cast<ISSUING_DIST_POINT*>(decode(NID_issuing_distribution_point)));
  number_.reset(static_cast<ASN1_INTEGER*>(decode(NID_crl_number)));
  const std::unique_ptr<AUTHORITY_KEYID, Free<AUTHORITY_KEYID_free>> key(
      static_cast<AUTHORITY_KEYID*>(decode(NID_authority_key_identifier)));
  if (key != nullptr) key_id_ = bytes_in(key->keyid);
  start_s_ = seconds_of(X509_CRL_get0_lastUpdate(own));
  if (const ASN1_TIME* end = X509_CRL_get0_nextUpdate(own)) end_s_ = seconds_of(end);

  const unsigned char* name = nullptr;
  std::size_t name_size = 0;
  if (X509_NAME_get0_der(issuer(), &name, &name_size) == 1)
    series_.assign(reinterpret_cast<const char*>(name), name_size);
  for (int i = 0; i < X509_CRL_get_ext_count(own); ++i) {
    auto* extension = X509_CRL_get_ext(own, i);
    const int type = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
    if (type == NID_issuing_distribution_point) {
      series_ += bytes_in(X509_EXTENSION_get_data(extension));
      if (scope_ == nullptr || DIST_POINT_set_dpname(scope_->distpoint, issuer()) != 1) is_understood_ = false;
    } else if (type == NID_delta_crl) {
      is_delta_ = true;
    } else if (type != NID_authority_key_identifier && X509_EXTENSION_get_critical(extension) == 1) {
      is_understood_ = false;
    }
  }
  // Otherwise the first handshake would sort the list while another thread searches it.
  if (auto* revoked = X509_CRL_get_REVOKED(own)) sk_X509_REVOKED_sort(revoked);
  forget_errors();
}

bool RevocationList::is_newer_than(const RevocationList& other) const {
  const int by_number = number_ && other.number_ ? ASN1_INTEGER_cmp(number_.get(), other.number_.get()) : 0;
  return by_number >= 0 && start_s_ >= other.start_s_ && (by_number > 0 || start_s_ > other.start_s_);
}

bool RevocationList::speaks_for(X509* certificate) const {
  if (X509_NAME_cmp(issuer(), X509_get_issuer_name(certificate)) == 0) return true;
  if (!is_indirect()) return false;
  const DistributionPoints points = distribution_points_of(certificate);
  for (int i = 0; i < sk_DIST_POINT_num(points.get()); ++i) {
    const DIST_POINT* point = sk_DIST_POINT_value(points.get(), i);
    if (have_common_name(general_names(point->CRLissuer), general_names(issuer()))) return true;
  }
  return false;
}

// Whether this is a list that the certificate means with this distribution point.
bool RevocationList::is_at(const DIST_POINT& point, X509* certificate) const {
  const GeneralNames sources = general_names(point.CRLissuer);
  const bool is_source = sources.empty() ? X509_NAME_cmp(issuer(), X509_get_issuer_name(certificate)) == 0
                                         : is_indirect() && have_common_name(sources, general_names(issuer()));
  if (!is_source) return false;
  if (scope_ == nullptr || scope_->distpoint == nullptr) return true;
  if (DIST_POINT_set_dpname(point.distpoint, issuer()) != 1) return false;
  return have_common_name(general_names(*scope_->distpoint),
                          point.distpoint == nullptr ? sources : general_names(*point.distpoint));
}

unsigned RevocationList::reasons_for(X509* certificate) const {
  const bool is_authority = (X509_get_extension_flags(certificate) & EXFLAG_CA) != 0;
  if (scope_ != nullptr && (scope_->onlyattr > 0 || (is_authority ? scope_->onlyuser : scope_->onlyCA) > 0)) return 0;
  const unsigned own_reasons = reasons_in(scope_ == nullptr ? nullptr : scope_->onlysomereasons);
  const bool has_name = scope_ != nullptr && scope_->distpoint != nullptr;
  // A list without a name is for all certificates of its issuer, wherever they expect their lists.
  if (!has_name && X509_NAME_cmp(issuer(), X509_get_issuer_name(certificate)) == 0) return own_reasons;
  const DistributionPoints points = distribution_points_of(certificate);
  if (points == nullptr) {
    const GeneralNames authority = general_names(X509_get_issuer_name(certificate));
    return has_name && have_common_name(general_names(*scope_->distpoint), authority) ? own_reasons : 0;
  }
  unsigned reasons = 0;
  for (int i = 0; i < sk_DIST_POINT_num(points.get()); ++i) {
    const DIST_POINT* point = sk_DIST_POINT_value(points.get(), i);
    if (is_at(*point, certificate)) reasons |= reasons_in(point->reasons);
  }
  return reasons & own_reasons;
}

RevocationList::Entry RevocationList::entry_for(X509* certificate, std::int64_t now_s) const {
  X509_REVOKED* entry = nullptr;
  if (X509_CRL_get0_by_cert(list_.get(), &entry, certificate) == 0) return Entry::none;
  // An authority can announce a revocation for a later day.
  if (seconds_of(X509_REVOKED_get0_revocationDate(entry)) > std::max(start_s_, now_s + clock_tolerance_s))
    return Entry::none;
  const std::unique_ptr<ASN1_ENUMERATED, Free<ASN1_ENUMERATED_free>> code(
      static_cast<ASN1_ENUMERATED*>(X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr)));
  const long reason = code == nullptr ? CRL_REASON_UNSPECIFIED : ASN1_ENUMERATED_get(code.get());
  if (reason == CRL_REASON_REMOVE_FROM_CRL && is_delta_) return Entry::released;
  return reason == CRL_REASON_CERTIFICATE_HOLD ? Entry::on_hold : Entry::revoked;
}

bool RevocationList::is_signed_by(X509* certificate) const {
  EVP_PKEY* key = X509_get0_pubkey(certificate);
  if (key == nullptr || X509_NAME_cmp(issuer(), X509_get_subject_name(certificate)) != 0) return false;
  const std::lock_guard lock(mutex_);
  for (const auto& [known, has_signed] : signatures_)
    if (EVP_PKEY_eq(X509_get0_pubkey(known.get()), key) == 1) return has_signed;
  signatures_.emplace_back(share(certificate), X509_CRL_verify(list_.get(), key) == 1);
  return signatures_.back().second;
}

CertificatePtr RevocationList::known_signer() const {
  const std::lock_guard lock(mutex_);
  for (const auto& [known, has_signed] : signatures_)
    if (has_signed) return share(known.get());
  return nullptr;
}

}  // namespace hayward::net::tls
