// StoreAlgorithms: while such an object exists, OpenSSL has on this thread all algorithms that protect key stores.
//
// Old tools encrypt with RC2, RC4 or DES, which OpenSSL 3 has only in its legacy provider. And the FIPS provider cannot
// even check the password of a new PKCS12 file. Nothing else may use these algorithms, so keep the scope small, and
// decode keys and certificates outside of it.
#pragma once

#include <openssl/crypto.h>
#include <openssl/provider.h>

#include "schemas/runtime/assert.h"

namespace hayward::key_store {

class StoreAlgorithms {
 public:
  StoreAlgorithms() : before_(OSSL_LIB_CTX_set0_default(library().context)) {}
  StoreAlgorithms(const StoreAlgorithms&) = delete;
  StoreAlgorithms& operator=(const StoreAlgorithms&) = delete;
  ~StoreAlgorithms() { OSSL_LIB_CTX_set0_default(before_); }

 private:
  struct Library {
    OSSL_LIB_CTX* context = OSSL_LIB_CTX_new();
    OSSL_PROVIDER* ordinary = OSSL_PROVIDER_load(context, "default");
    OSSL_PROVIDER* old = OSSL_PROVIDER_load(context, "legacy");  // null if it is not installed
  };

  static const Library& library() {
    static const Library made;
    HAYWARD_ASSERT(made.context != nullptr, "OpenSSL has memory");
    return made;
  }

  OSSL_LIB_CTX* before_;
};

// Returns the result of `function`, which runs with these algorithms.
template <class Function>
auto with_store_algorithms(const Function& function) {
  const StoreAlgorithms algorithms;
  return function();
}

}  // namespace hayward::key_store
