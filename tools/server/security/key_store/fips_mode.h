// The FIPS mode of the host. Red Hat's Java, which Strimzi uses, enters it by itself if the kernel is in this mode. So
// does Hayward if OpenSSL has its FIPS provider. Otherwise the operator is told that this protection is missing.
// The first call must come before any other use of OpenSSL, and before other threads exist.
#pragma once

#include <cstdint>
#include <string>

namespace hayward::key_store {

enum class FipsMode : std::uint8_t {
  off,          // nobody asks for it
  on,           // the kernel or OpenSSL's configuration asks for it, and OpenSSL uses the provider
  turned_off,   // the kernel asks for it, but the operator does not want it
  no_provider,  // the kernel asks for it, but OpenSSL cannot load the provider
  unusable,     // OpenSSL's configuration leaves no algorithms, for example because it demands a missing provider
};

// The first call chooses the mode, and sets OpenSSL up for it.
FipsMode fips_mode();
// What to tell the operator; "" for FipsMode::off.
std::string fips_mode_text();
// What TLS must not use in this mode, in the syntax of AlgorithmRules and with a comma at the end; or "".
std::string forbidden_by_fips_mode();

}  // namespace hayward::key_store
