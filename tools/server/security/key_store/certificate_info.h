// The subject and the expiry date of a certificate, and whether a new certificate may replace an old one.
// Owner: tools/server/security/key_store. Runs on any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "net/tls/context.h"
#include "tools/server/config/security/tls_settings.h"

namespace hayward::key_store {

struct CertificateInfo {
  std::string subject;
  std::int64_t expires_s = 0;  // since 1970
};
CertificateInfo describe(const X509* certificate);

// Our own certificate, and those of the authorities in the same key store entry.
std::vector<CertificateInfo> own_certificates(const net::tls::TlsContext& context);

// Returns the reason why `after` must not replace `before` while the controller runs; nullopt if it may. As in Kafka,
// the new certificate must have the subject and all host names of the old one, unless `settings` allow a change. This
// check protects against a wrong file: clients would reject its certificate, and could not connect.
std::optional<std::string> why_not_replaceable(const net::tls::TlsContext& before, const net::tls::TlsContext& after,
                                               const config::TlsSettings& settings);

// The day in UTC, for example "2026-12-28".
std::string date_text(std::int64_t time_s);
// "expires in 5 days, on 2026-12-28", or "expired on 2026-12-28".
std::string expiry_text(std::int64_t expires_s, std::int64_t now_s);

// When to warn about a certificate: 30 days before it expires, 7 days before, and then every day. Returns the next of
// these times after `now_s`.
std::int64_t next_expiry_warning(std::int64_t expires_s, std::int64_t now_s);
inline constexpr std::int64_t first_expiry_warning_s = 30 * 86400;

}  // namespace hayward::key_store
