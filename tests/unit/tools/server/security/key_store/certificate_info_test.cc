// Tests when a certificate may replace another one, and when the log warns that a certificate expires.
#include "tools/server/security/key_store/certificate_info.h"

#include <gtest/gtest.h>

#include "tests/certificates/certificates.h"

namespace hayward::key_store {
namespace {

constexpr std::int64_t day = 86400;

std::shared_ptr<const net::tls::TlsContext> context(const test::CertificateOptions& options) {
  return *net::tls::TlsContext::make(test::make_identity(test::make_certificate(options), {}), {});
}

std::string verdict(const test::CertificateOptions& before, const test::CertificateOptions& after,
                    const config::TlsSettings& settings = {}) {
  return why_not_replaceable(*context(before), *context(after), settings).value_or("yes").substr(0, 44);
}

TEST(CertificateInfo, ANewCertificateNeedsTheSubjectAndAllHostNamesOfTheOldOne) {
  const test::CertificateOptions node;
  EXPECT_EQ(verdict(node, {.valid_until_s = 2 * day}), "yes");
  EXPECT_EQ(verdict(node, {.host_names = {"DNS:localhost", "DNS:more", "IP:127.0.0.1"}}), "yes");
  EXPECT_EQ(verdict(node, {.host_names = {"DNS:localhost"}}), "Keystore SubjectAltNames do not match: exist");
  EXPECT_EQ(verdict(node, {.subject = {{"CN", "node"}}}), "Keystore DistinguishedName does not match: e");
  config::TlsSettings lenient;
  lenient.allow_dn_changes = lenient.allow_san_changes = true;
  EXPECT_EQ(verdict(node, {.subject = {{"CN", "node"}}, .host_names = {}}, lenient), "yes");
}

TEST(CertificateInfo, TheWholeChainIsListed) {
  const test::Certificate authority = test::make_authority("ca");
  const test::Certificate node = test::make_certificate({}, &authority);
  net::tls::Identity identity = test::make_identity(node, {});
  identity.chain.push_back(net::tls::share(authority.certificate.get()));
  const auto found = own_certificates(**net::tls::TlsContext::make(identity, {}));
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].subject, "CN=node,O=lab");
  EXPECT_NEAR(static_cast<double>(found[0].expires_s), static_cast<double>(std::time(nullptr) + day), 60);
  EXPECT_EQ(found[1].subject, "CN=ca,O=lab");
}

TEST(CertificateInfo, ExpiryWarningsBeginAMonthEarlyAndAreDailyInTheLastWeek) {
  const std::int64_t expires = 1000 * day;
  EXPECT_EQ(next_expiry_warning(expires, 0), 970 * day);
  EXPECT_EQ(next_expiry_warning(expires, 970 * day), 993 * day);
  EXPECT_EQ(next_expiry_warning(expires, 993 * day), 994 * day);
  EXPECT_EQ(next_expiry_warning(expires, 1001 * day), 1002 * day);
}

TEST(CertificateInfo, TheExpiryTextNamesTheDaysLeftAndTheDate) {
  EXPECT_EQ(expiry_text(20 * day, 18 * day), "expires in 2 days, on 1970-01-21");
  EXPECT_EQ(expiry_text(20 * day, 18 * day + 1), "expires in 1 day, on 1970-01-21");
  EXPECT_EQ(expiry_text(20 * day, 20 * day), "expired on 1970-01-21");
}

}  // namespace
}  // namespace hayward::key_store
