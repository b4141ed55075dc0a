#include "tools/server/config/security/jvm_security.h"

#include <utility>

#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

// Java allows double quotes around a whole list.
std::vector<std::string> split_quoted_list(std::string_view text) {
  if (text.size() > 1 && text.starts_with('"') && text.ends_with('"')) text = text.substr(1, text.size() - 2);
  return split_list(text);
}

std::string disabled_by(const JvmSecurity& jvm, const std::string& name) {
  std::string rules;
  for (const std::string& rule : split_quoted_list(jvm.security_property(name))) {
    if (lower(rule) != "include jdk.disabled.namedcurves") {
      rules += rule + ",";
      continue;
    }
    for (const std::string& curve : split_quoted_list(jvm.security_property("jdk.disabled.namedCurves")))
      rules += curve + ",";
  }
  return rules;
}

}  // namespace

JvmSecurity JvmSecurity::of_process() {
  JvmSecurity jvm;
  jvm.options = JvmOptions::of_process();
  jvm.file = jvm.options.find("java.security.properties").value_or("");
  // With "==", the file replaces Java's defaults. Hayward keeps them, so the file can only make it stricter.
  if (jvm.file.starts_with('=')) jvm.file.erase(0, 1);
  if (jvm.file.starts_with("file:")) jvm.file.erase(0, 5);
  if (jvm.file.empty()) return jvm;
  const auto text = tools::read_file(jvm.file, std::size_t{16} << 20);
  auto properties = parse_properties(text.value_or(""));
  jvm.file_is_unreadable = !text || !properties;
  if (properties) jvm.security_properties = std::move(*properties);
  return jvm;
}

std::string JvmSecurity::security_property(const std::string& name) const {
  const auto at = security_properties.find(name);
  return at == security_properties.end() ? "" : std::string(trim(at->second));
}

JvmTlsRules JvmSecurity::tls_rules(const std::string& role) const {
  const auto option = [&](const std::string& name) { return options.find("jdk.tls." + name).value_or(""); };
  const auto read_number = [&](const std::string& name, int& into) {
    into = static_cast<int>(parse_integer(option(name), 0, INT32_MAX).value_or(into));
  };
  JvmTlsRules rules;
  rules.disabled_algorithms = disabled_by(*this, "jdk.tls.disabledAlgorithms");
  rules.disabled_in_certificates = disabled_by(*this, "jdk.certpath.disabledAlgorithms");
  rules.groups = split_quoted_list(option("namedGroups"));
  rules.protocols = split_quoted_list(option(role + ".protocols"));
  rules.cipher_suites = split_quoted_list(option(role + ".cipherSuites"));
  read_number("ephemeralDHKeySize", rules.dh_bits);
  read_number("maxCertificateChainLength", rules.max_chain_length);
  read_number(role + ".maxInboundCertificateChainLength", rules.max_chain_length);
  return rules;
}

}  // namespace hayward::config
