// See certificates.h.
#include "tests/certificates/certificates.h"

#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>

#include <atomic>
#include <utility>

#include "schemas/runtime/assert.h"

namespace hayward::test {
namespace {

using net::tls::BioPtr;
using net::tls::CertificatePtr;
using net::tls::KeyPtr;

void add_extension(X509* certificate, X509* issuer, int type, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, type, value.c_str());
  HAYWARD_ASSERT(extension != nullptr, "a valid extension");
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

std::string read_all(BIO* bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio, &data);
  return std::string(data, static_cast<std::size_t>(size));
}

}  // namespace

Certificate make_certificate(const CertificateOptions& options, const Certificate* issuer) {
  static std::atomic<long> serial = 1;
  Certificate made;
  made.key.reset(options.rsa_bits > 0 ? EVP_RSA_gen(static_cast<unsigned>(options.rsa_bits)) : EVP_EC_gen("P-256"));
  made.certificate.reset(X509_new());
  X509* certificate = made.certificate.get();
  X509_set_version(certificate, 2);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), serial++);
  X509_gmtime_adj(X509_getm_notBefore(certificate), options.valid_from_s);
  X509_gmtime_adj(X509_getm_notAfter(certificate), options.valid_until_s);
  X509_NAME* subject = X509_NAME_new();
  for (const auto& [type, value] : options.subject) {
    X509_NAME_add_entry_by_txt(subject, type.c_str(), MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(value.data()), static_cast<int>(value.size()), -1,
                               0);
  }
  X509_set_subject_name(certificate, subject);
  X509_NAME_free(subject);
  X509* signer = issuer == nullptr ? certificate : issuer->certificate.get();
  X509_set_issuer_name(certificate, X509_get_subject_name(signer));
  X509_set_pubkey(certificate, made.key.get());
  add_extension(certificate, signer, NID_basic_constraints, options.is_authority ? "critical,CA:TRUE" : "CA:FALSE");
  std::string names;
  for (const std::string& name : options.host_names) names += (names.empty() ? "" : ",") + name;
  if (!names.empty()) add_extension(certificate, signer, NID_subject_alt_name, names);
  if (!options.extended_usage.empty()) add_extension(certificate, signer, NID_ext_key_usage, options.extended_usage);
  HAYWARD_ASSERT(X509_sign(certificate, issuer == nullptr ? made.key.get() : issuer->key.get(),
                           options.signed_with_md5 ? EVP_md5() : EVP_sha256()) > 0,
                 "the certificate can be signed");
  return made;
}

Certificate make_authority(const std::string& name, long valid_until_s) {
  return make_certificate({.subject = {{"O", "lab"}, {"CN", name}},
                           .host_names = {},
                           .valid_from_s = valid_until_s > 0 ? -3600 : valid_until_s - 3600,
                           .valid_until_s = valid_until_s,
                           .is_authority = true});
}

net::tls::Identity make_identity(const Certificate& own, const std::vector<const Certificate*>& trusted) {
  net::tls::Identity identity;
  if (own.key != nullptr) {
    EVP_PKEY_up_ref(own.key.get());
    identity.key.reset(own.key.get());
    identity.chain.push_back(net::tls::share(own.certificate.get()));
  }
  for (const Certificate* certificate : trusted) {
    identity.trusted.push_back(net::tls::share(certificate->certificate.get()));
  }
  return identity;
}

std::string to_pem(X509* certificate) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(bio.get(), certificate);
  return read_all(bio.get());
}

std::string to_pem(EVP_PKEY* key, const std::string& password) {
  const BioPtr bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(bio.get(), key, password.empty() ? nullptr : EVP_aes_256_cbc(), password.data(),
                                static_cast<int>(password.size()), nullptr, nullptr);
  return read_all(bio.get());
}

}  // namespace hayward::test
