// See archive.h.
#include "tools/server/launcher/archive.h"

#include <unistd.h>

#include <cstdlib>
#include <string>

namespace hayward::tools::launcher {

void find_files_for_archive() {
  const char* folder = std::getenv(archive_variable);
  if (folder == nullptr) return;
  // The modules must fit our OpenSSL. But the host decides which public authorities it trusts.
  ::setenv("OPENSSL_MODULES", (std::string(folder) + "/lib/ossl-modules").c_str(), 1);
  for (const char* authorities : {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch
                                  "/etc/pki/tls/certs/ca-bundle.crt",    // RHEL, Amazon Linux
                                  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                                  "/etc/ssl/ca-bundle.pem",  // SUSE
                                  "/etc/ssl/cert.pem"}) {
    if (::access(authorities, R_OK) == 0) ::setenv("SSL_CERT_FILE", authorities, 0);  // 0: the first value stays
  }
}

}  // namespace hayward::tools::launcher
