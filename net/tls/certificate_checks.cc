#include "net/tls/certificate_checks.h"

#include <arpa/inet.h>
#include <fnmatch.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

namespace hayward::net::tls {
namespace {

std::string host_text(const ASN1_STRING* name) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, name);
  std::string text = size > 0 ? std::string(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)) : "";
  OPENSSL_free(bytes);
  return text;
}

// The DNS names of the certificate. If it has none, only the last CN of its subject counts.
std::vector<std::string> host_patterns(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, Free<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> patterns;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) patterns.push_back(host_text(name->d.dNSName));
  }
  const X509_NAME* subject = X509_get_subject_name(certificate);
  for (int i = X509_NAME_entry_count(subject) - 1; i >= 0 && patterns.empty(); --i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(subject, i);
    if (OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) == NID_commonName)
      patterns.push_back(host_text(X509_NAME_ENTRY_get_data(entry)));
  }
  return patterns;
}

// A '*' can be anywhere in the first label, if another label follows. It does not match a dot.
bool matches_host(const std::string& pattern, const std::string& host) {
  if (host.empty() || pattern.contains('\0') || pattern.find_first_of("?[\\") != std::string::npos) return false;
  if (pattern.contains('*') && (!pattern.contains('.') || pattern.rfind('*') > pattern.find('.'))) return false;
  return std::ranges::count(pattern, '.') == std::ranges::count(host, '.') &&
         fnmatch(pattern.c_str(), host.c_str(), FNM_CASEFOLD) == 0;
}

}  // namespace

bool may_be_used_for(X509* certificate, KeyPurpose purpose) {
  const bool is_client = purpose == KeyPurpose::client;
  const std::uint32_t usage = purpose == KeyPurpose::decrypting_server ? KU_KEY_ENCIPHERMENT : KU_DIGITAL_SIGNATURE;
  const std::uint32_t extended = XKU_ANYEKU | (is_client ? XKU_SSL_CLIENT : XKU_SSL_SERVER | XKU_SGC);
  const std::unique_ptr<ASN1_BIT_STRING, Free<ASN1_BIT_STRING_free>> netscape(
      static_cast<ASN1_BIT_STRING*>(X509_get_ext_d2i(certificate, NID_netscape_cert_type, nullptr, nullptr)));
  // For an extension that is missing, OpenSSL returns all bits.
  return (X509_get_key_usage(certificate) & usage) != 0 && (X509_get_extended_key_usage(certificate) & extended) != 0 &&
         (netscape == nullptr || ASN1_BIT_STRING_get_bit(netscape.get(), is_client ? 0 : 1) == 1);
}

bool is_address(const std::string& host) {
  std::array<unsigned char, 16> bytes{};
  return inet_pton(AF_INET, host.c_str(), bytes.data()) == 1 || inet_pton(AF_INET6, host.c_str(), bytes.data()) == 1;
}

bool is_made_for_host(X509* certificate, const std::string& host) {
  if (is_address(host)) return X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
  return std::ranges::any_of(host_patterns(certificate),
                             [&](const std::string& pattern) { return matches_host(pattern, host); });
}

}  // namespace hayward::net::tls
