#include "tools/server/security/key_store/certificate_info.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>
#include <set>

#include "engine/base/text.h"
#include "net/tls/subject_name.h"

namespace hayward::key_store {
namespace {

using net::tls::TlsContext;

constexpr std::int64_t day_s = 86400;
constexpr std::int64_t daily_warnings_s = 7 * day_s;

// For example "DNS:localhost" and "IP Address:127.0.0.1".
std::set<std::string> host_names(const X509* certificate) {
  using net::tls::Free;
  const std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::set<std::string> result;
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const net::tls::BioPtr text(BIO_new(BIO_s_mem()));
    GENERAL_NAME_print(text.get(), sk_GENERAL_NAME_value(names.get(), i));
    char* data = nullptr;
    const long size = BIO_get_mem_data(text.get(), &data);
    result.emplace(data, static_cast<std::size_t>(size));
  }
  return result;
}

std::optional<std::string> why_no_successor(const X509* old_certificate, const X509* new_certificate,
                                            const config::TlsSettings& settings) {
  const std::string old_subject = net::tls::subject_name(old_certificate);
  const std::string new_subject = net::tls::subject_name(new_certificate);
  if (!settings.allow_dn_changes && old_subject != new_subject) {
    return "Keystore DistinguishedName does not match: existing={DN=" + old_subject + "}, new={DN=" + new_subject +
           "} (ssl.allow.dn.changes=true allows it)";
  }
  const auto old_names = host_names(old_certificate);
  const auto new_names = host_names(new_certificate);
  if (!settings.allow_san_changes && !std::ranges::includes(new_names, old_names)) {
    return "Keystore SubjectAltNames do not match: existing={SAN=[" + joined(old_names) + "]}, new={SAN=[" +
           joined(new_names) + "]} (ssl.allow.san.changes=true allows it)";
  }
  return std::nullopt;
}

}  // namespace

CertificateInfo describe(const X509* certificate) {
  tm expiry{};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &expiry);
  return {net::tls::subject_name(certificate), timegm(&expiry)};
}

std::vector<CertificateInfo> own_certificates(const TlsContext& context) {
  std::vector<CertificateInfo> found;
  for (const net::tls::KeyEntry& entry : context.keys())
    for (const auto& certificate : entry.chain) found.push_back(describe(certificate.get()));
  return found;
}

std::optional<std::string> why_not_replaceable(const TlsContext& before, const TlsContext& after,
                                               const config::TlsSettings& settings) {
  if (before.keys().empty() && !after.keys().empty())
    return "Cannot add SSL keystore to an existing listener for which no keystore was configured.";
  if (!before.keys().empty() && after.keys().empty())
    return "Cannot remove the SSL keystore from an existing listener for which a keystore was configured.";
  for (const net::tls::KeyEntry& old_key : before.keys()) {
    const auto objection = [&](const net::tls::KeyEntry& new_key) {
      return why_no_successor(old_key.chain.front().get(), new_key.chain.front().get(), settings);
    };
    if (std::ranges::all_of(after.keys(), [&](const auto& new_key) { return objection(new_key).has_value(); }))
      return objection(after.keys().front());
  }
  return std::nullopt;
}

std::string date_text(std::int64_t time_s) {
  const std::time_t time = time_s;
  tm parts{};
  gmtime_r(&time, &parts);
  std::array<char, 16> text{};
  std::strftime(text.data(), text.size(), "%Y-%m-%d", &parts);
  return text.data();
}

std::string expiry_text(std::int64_t expires_s, std::int64_t now_s) {
  if (expires_s <= now_s) return "expired on " + date_text(expires_s);
  const std::int64_t days = (expires_s - now_s) / day_s;
  return "expires in " + std::to_string(days) + (days == 1 ? " day" : " days") + ", on " + date_text(expires_s);
}

std::int64_t next_expiry_warning(std::int64_t expires_s, std::int64_t now_s) {
  const std::int64_t left_s = expires_s - now_s;
  if (left_s > first_expiry_warning_s) return expires_s - first_expiry_warning_s;
  if (left_s > daily_warnings_s) return expires_s - daily_warnings_s;
  return now_s + day_s;
}

}  // namespace hayward::key_store
