// Owning pointers for objects of OpenSSL, and the text of its last error.
// Owner: net/tls. Runs on any shard.
#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <expected>
#include <memory>
#include <string>
#include <vector>

namespace hayward::net::tls {

template <auto free_object>
struct Free {
  template <class T>
  void operator()(T* object) const {
    free_object(object);
  }
};

using BioPtr = std::unique_ptr<BIO, Free<BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using CertificatePtr = std::unique_ptr<X509, Free<X509_free>>;
using ContextPtr = std::unique_ptr<SSL_CTX, Free<SSL_CTX_free>>;
using RevocationListPtr = std::shared_ptr<X509_CRL>;
using SslPtr = std::unique_ptr<SSL, Free<SSL_free>>;
using StorePtr = std::unique_ptr<X509_STORE, Free<X509_STORE_free>>;

// Returns one more owning pointer to the same certificate.
inline CertificatePtr share(X509* certificate) {
  X509_up_ref(certificate);
  return CertificatePtr(certificate);
}
std::vector<CertificatePtr> share(const std::vector<CertificatePtr>& certificates);

// The reason of the last failed call, for example "certificate verify failed". Empties OpenSSL's queue of errors.
std::string take_error();
// The error after a call that could not set `option`.
std::unexpected<std::string> refused_option(const std::string& option);
// Empties this thread's queue of OpenSSL errors. Call this before an operation whose error is examined.
void forget_errors();

}  // namespace hayward::net::tls
