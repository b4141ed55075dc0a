// Key stores in all formats. testdata/ was made by Java's keytool, except plain.p12, which openssl made. All store
// passwords are "secret"; the key in key.jks has the password "another".
#include <gtest/gtest.h>
#include <openssl/pkcs12.h>

#include <algorithm>
#include <fstream>
#include <iterator>

#include "net/tls/subject_name.h"
#include "tests/certificates/certificates.h"
#include "tests/source_folder.h"
#include "tools/server/security/key_store/identity.h"
#include "tools/server/security/key_store/jks.h"
#include "tools/server/security/key_store/pem.h"
#include "tools/server/security/key_store/pkcs12.h"

namespace hayward::key_store {
namespace {

std::string testdata() { return source_folder() + "/tests/unit/tools/server/security/key_store/testdata"; }
std::string read(const std::string& name) {
  std::ifstream file(testdata() + "/" + name, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(file), {});
}
Bytes bytes_of(const std::string& text) { return std::as_bytes(std::span(text)); }

std::string error_of(const Result& result) { return result ? "none" : result.error(); }

std::string owner_of(const Result& result) {
  if (!result || result->chain.empty()) return error_of(result);
  return net::tls::subject_name(result->chain.front().get());
}

TEST(Jks, TheKeyCanHaveItsOwnPassword) {
  const std::string file = read("key.jks");
  EXPECT_TRUE(is_jks(bytes_of(file)));
  const Result content = read_jks(bytes_of(file), {"secret", "another"});
  EXPECT_EQ(owner_of(content), "CN=node,O=lab");
  EXPECT_EQ(X509_check_private_key(content->chain.front().get(), content->key.get()), 1);
  EXPECT_EQ(error_of(read_jks(bytes_of(file), {"secret", std::nullopt})), "Cannot recover key");
  EXPECT_EQ(error_of(read_jks(bytes_of(file), {"wrong", "another"})),
            "Keystore was tampered with, or password was incorrect");
}

TEST(Jks, TrustedCertificatesNeedNoPassword) {
  const Result content = read_jks(bytes_of(read("trust.jks")), {});
  ASSERT_TRUE(content);
  EXPECT_EQ(content->trusted.size(), 1u);
  EXPECT_EQ(content->key, nullptr);
}

TEST(Jks, DamagedFilesAreRefused) {
  const std::string file = read("key.jks");
  for (std::size_t size = 4; size < file.size(); size += 7) {
    EXPECT_FALSE(read_jks(bytes_of(file.substr(0, size)), {"secret", "another"}).has_value());
    EXPECT_FALSE(read_jks(bytes_of(file.substr(0, std::min(size, file.size() - 40))), {}).has_value()) << size;
  }
}

TEST(Pkcs12, ReadsKeysAndTrustedCertificates) {
  const Result content = read_pkcs12(bytes_of(read("key.p12")), {"secret", std::nullopt});
  EXPECT_EQ(owner_of(content), "CN=node12,O=lab");
  EXPECT_NE(content->key, nullptr);
  const Result trust = read_pkcs12(bytes_of(read("trust.p12")), {"secret", std::nullopt});
  ASSERT_TRUE(trust) << trust.error();
  EXPECT_EQ(trust->trusted.size(), 1u);
  EXPECT_EQ(error_of(read_pkcs12(bytes_of(read("key.p12")), {"wrong", std::nullopt})), wrong_password);
}

TEST(Pkcs12, TrustsOnlyWhatJavaTrusts) {
  EXPECT_EQ(read_pkcs12(bytes_of(read("plain.p12")), {"secret", std::nullopt})->trusted.size(), 0u)
      << "openssl does not mark certificates as trusted";
  EXPECT_EQ(read_pkcs12(bytes_of(read("trust.p12")), {})->trusted.size(), 0u) << "encrypted, and there is no password";
}

TEST(Pkcs12, TwoKeysWithOneIdDifferByTheirAliases) {
  const test::Certificate first = test::make_authority(), second = test::make_certificate({}, &first);
  STACK_OF(PKCS12_SAFEBAG)* bags = nullptr;
  unsigned char id[] = "Time 1";
  for (const test::Certificate* entry : {&first, &second}) {
    for (PKCS12_SAFEBAG* bag : {PKCS12_add_cert(&bags, entry->certificate.get()),
                                PKCS12_add_key(&bags, entry->key.get(), 0, 1, NID_aes_128_cbc, "another")}) {
      PKCS12_add_localkeyid(bag, id, sizeof id);
      PKCS12_add_friendlyname_asc(bag, entry == &first ? "first" : "second", -1);
    }
  }
  STACK_OF(PKCS7)* parts = nullptr;
  PKCS12_add_safe(&parts, bags, -1, 0, nullptr);
  PKCS12* store = PKCS12_add_safes(parts, 0);
  unsigned char* file = nullptr;
  const auto size = static_cast<std::size_t>(i2d_PKCS12(store, &file));
  const Result content = read_pkcs12(std::as_bytes(std::span(file, size)), {});
  OPENSSL_free(file);
  PKCS12_free(store);
  sk_PKCS7_pop_free(parts, PKCS7_free);
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  ASSERT_EQ(content.value().trusted.size(), 2u);
  EXPECT_EQ(X509_cmp(content->trusted[0].get(), first.certificate.get()), 0);
  EXPECT_EQ(X509_cmp(content->trusted[1].get(), second.certificate.get()), 0);
}

TEST(Pem, ReadsKeyAndChain) {
  const test::Certificate authority = test::make_authority();
  const test::Certificate node = test::make_certificate({}, &authority);
  const std::string chain = test::to_pem(node.certificate.get()) + test::to_pem(authority.certificate.get());
  const std::string key = test::to_pem(node.key.get());
  EXPECT_EQ(owner_of(read_pem_key(key, chain, std::nullopt)), "CN=node,O=lab");
  EXPECT_EQ(owner_of(read_pem_key("text\r\n" + key + chain, key + chain, std::nullopt)), "CN=node,O=lab");
  EXPECT_EQ(owner_of(read_pem_key(test::to_pem(node.key.get(), "pw"), chain, "pw")), "CN=node,O=lab");
  EXPECT_EQ(error_of(read_pem_key(test::to_pem(node.key.get(), "pw"), chain, "other")),
            "Private key could not be loaded");
  EXPECT_EQ(error_of(read_pem_key(key, "", std::nullopt)), "No matching CERTIFICATE entries in PEM file");
  EXPECT_EQ(error_of(read_pem_key(chain, chain, std::nullopt)), "No matching PRIVATE KEY entries in PEM file");
  EXPECT_EQ(error_of(read_pem_key(key + key, chain, std::nullopt)), "Expected one PRIVATE KEY entry, but found 2");
  EXPECT_EQ(error_of(read_pem_certificates("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" + chain)),
            "a certificate in the PEM text is damaged: the block CERTIFICATE at line 1");
  std::string one_line = test::to_pem(node.certificate.get());
  std::ranges::replace(one_line, '\n', ' ');
  EXPECT_EQ(read_pem_certificates(one_line)->trusted.size(), 1u);
}

TEST(Identity, TheKeyStoreFormatIsDetectedFromTheContent) {
  config::TlsSettings settings;
  settings.key_store.emplace();
  settings.key_store->type = "JKS";
  settings.key_store->location = testdata() + "/key.p12";
  settings.key_store->password = config::Secret("secret");
  settings.trust_store.type = "PKCS12";
  settings.trust_store.location = testdata() + "/trust.jks";
  const auto identity = load_identity(settings);
  ASSERT_TRUE(identity) << identity.error();
  EXPECT_EQ(identity->trusted.size(), 1u);
  settings.key_store->location = "/no/such/file";
  EXPECT_EQ(load_identity(settings).error(),
            "Failed to load SSL keystore /no/such/file of type JKS: the file cannot be read");
}

TEST(LoadIdentity, ADirectoryInPlaceOfAFileIsAnError) {
  config::TlsSettings settings;
  settings.trust_store.type = "PEM";
  settings.trust_store.location = testdata();
  const auto identity = load_identity(settings);
  ASSERT_FALSE(identity.has_value());
  EXPECT_NE(identity.error().find("the file cannot be read"), std::string::npos) << identity.error();
}

}  // namespace
}  // namespace hayward::key_store
