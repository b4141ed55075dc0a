#include "tools/server/security/key_store/fips_mode.h"

#include <openssl/provider.h>

#include <cstdlib>
#include <string_view>

#include "net/tls/openssl.h"
#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::key_store {
namespace {

bool has_algorithms() {
  const std::unique_ptr<EVP_MD, net::tls::Free<EVP_MD_free>> digest(EVP_MD_fetch(nullptr, "SHA256", nullptr));
  return digest != nullptr;
}

bool has_provider(const char* name) { return OSSL_PROVIDER_available(nullptr, name) == 1; }

// Strimzi's scripts turn the variable into the option. Java takes every value but "true" as false.
bool is_fips_mode_turned_off() {
  const char* variable = std::getenv("FIPS_MODE");
  return (variable != nullptr && std::string_view(variable) == "disabled") ||
         config::lower(config::JvmOptions::of_process().find("com.redhat.fips").value_or("true")) != "true";
}

FipsMode choose_fips_mode() {
  // A common recipe for old key stores activates only the legacy provider, which turns the default one off.
  if (!has_algorithms() && has_provider("legacy") && EVP_default_properties_is_fips_enabled(nullptr) != 1) {
    [[maybe_unused]] static const OSSL_PROVIDER* const beside_legacy = OSSL_PROVIDER_load(nullptr, "default");
  }
  if (!has_algorithms()) {
    // TLS refuses to start then. But a node without any security still needs hashes, to store SCRAM credentials.
    [[maybe_unused]] static const OSSL_PROVIDER* const ordinary = OSSL_PROVIDER_load(nullptr, "default");
    EVP_default_properties_enable_fips(nullptr, 0);
    return FipsMode::unusable;
  }
  if (EVP_default_properties_is_fips_enabled(nullptr) == 1 || (has_provider("fips") && !has_provider("default")))
    return FipsMode::on;
  if (!tools::read_file("/proc/sys/crypto/fips_enabled").value_or("").starts_with('1')) return FipsMode::off;
  if (is_fips_mode_turned_off()) return FipsMode::turned_off;
  // With the last argument, the default provider stays. It decodes keys, which the FIPS provider cannot do.
  static const OSSL_PROVIDER* const provider = OSSL_PROVIDER_try_load(nullptr, "fips", 1);
  return provider != nullptr && EVP_default_properties_enable_fips(nullptr, 1) == 1 ? FipsMode::on
                                                                                    : FipsMode::no_provider;
}

}  // namespace

FipsMode fips_mode() {
  static const FipsMode mode = [] {
    const FipsMode chosen = choose_fips_mode();
    net::tls::forget_errors();
    return chosen;
  }();
  return mode;
}

std::string fips_mode_text() {
  const std::string cure =
      "Install the provider, and name its file in a configuration that the variable OPENSSL_CONF points to (see \"FIPS "
      "mode\" in docs/reference/security-details.md)";
  switch (fips_mode()) {
    case FipsMode::off: break;
    case FipsMode::on: return "FIPS mode: TLS uses only the approved algorithms of OpenSSL's FIPS provider";
    case FipsMode::turned_off:
      return "this host is in FIPS mode, but FIPS_MODE=disabled or -Dcom.redhat.fips=false turns it off for Hayward";
    case FipsMode::no_provider:
      return "this host is in FIPS mode, but Hayward is not, because its OpenSSL cannot load a FIPS provider. So TLS "
             "offers algorithms that are not approved, such as ChaCha20. " +
             cure + ", or accept this with FIPS_MODE=disabled";
    case FipsMode::unusable:
      return "the configuration of OpenSSL leaves no algorithms, as when it demands a FIPS provider that cannot be "
             "loaded. " +
             cure;
  }
  return "";
}

std::string forbidden_by_fips_mode() {
  if (fips_mode() != FipsMode::on) return "";
  // Only newer providers have EdDSA.
  const std::unique_ptr<EVP_SIGNATURE, net::tls::Free<EVP_SIGNATURE_free>> eddsa(
      EVP_SIGNATURE_fetch(nullptr, "ED25519", nullptr));
  net::tls::forget_errors();
  return std::string(eddsa == nullptr ? "EdDSA, " : "") +
         "ChaCha20-Poly1305, TLS_RSA_*, x25519, x448, SHA1 usage HandshakeSignature, RSA keySize < 2048, "
         "RSASSA-PSS keySize < 2048, DH keySize < 2048, ";
}

}  // namespace hayward::key_store
