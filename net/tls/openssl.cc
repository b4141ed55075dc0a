#include "net/tls/openssl.h"

#include <openssl/err.h>

namespace hayward::net::tls {

std::vector<CertificatePtr> share(const std::vector<CertificatePtr>& certificates) {
  std::vector<CertificatePtr> shared;
  shared.reserve(certificates.size());
  for (const CertificatePtr& certificate : certificates) shared.push_back(share(certificate.get()));
  return shared;
}

std::unexpected<std::string> refused_option(const std::string& option) {
  return std::unexpected("OpenSSL does not accept " + option + ": " + take_error());
}

void forget_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

std::string take_error() {
  // The first error in the queue is the cause. The later ones come from the functions that called the failed function.
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (code == 0) return "unknown error";
  const char* reason = ERR_reason_error_string(code);
  return reason == nullptr ? "error " + std::to_string(code) : reason;
}

}  // namespace hayward::net::tls
