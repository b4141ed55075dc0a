#include "tools/server/config/security/jvm_security.h"

#include <algorithm>
#include <utility>

#include "tools/server/config/security/jvm_paths.h"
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

// Returns the size of the first entry of a file of properties. A backslash continues its line, but not a comment.
std::size_t size_of_first_entry(std::string_view text) {
  const std::size_t begin = std::min(text.find_first_not_of(" \t\f\r\n"), text.size());
  const bool is_comment = text.substr(begin).starts_with('#') || text.substr(begin).starts_with('!');
  std::size_t at = begin;
  for (; at < text.size() && text[at] != '\r' && text[at] != '\n'; ++at)
    if (text[at] == '\\' && !is_comment) at += text.substr(at + 1).starts_with("\r\n") ? 2 : 1;
  return std::min(at, text.size());
}

// Since Java 24, the entry `include` reads another file at its place, so the order of the entries counts. `files_left`
// ends a cycle. Returns false if the file cannot be read.
bool load_security_file(const std::filesystem::path& path, JvmSecurity& jvm, int& files_left) {
  if (--files_left < 0) return false;
  const auto content = tools::read_file(path);
  if (!content) return false;
  std::string_view text = without_byte_order_mark(*content);
  while (!text.empty()) {
    const std::size_t size = size_of_first_entry(text);
    const auto entry = parse_properties(text.substr(0, size));
    if (!entry) return false;
    text.remove_prefix(size);
    for (const auto& [name, value] : *entry) {
      if (name != "include") {
        jvm.security_properties[name] = value;
        continue;
      }
      std::error_code ignored;
      const auto included = std::filesystem::canonical(path, ignored).parent_path() /
                            expand_jvm_properties(value, jvm.options, UnsetProperty::is_empty).value_or("");
      if (!load_security_file(included, jvm, files_left)) jvm.unreadable_includes.push_back(included);
    }
  }
  return true;
}

// The policy replaces the lines of the named file, but it must not allow what the operator has disabled there.
void add_crypto_policy(JvmSecurity& jvm, int& files_left) {
  const JvmSecurity named = jvm;
  if (!load_security_file(crypto_policy_file, jvm, files_left))
    jvm.unreadable_includes.emplace_back(crypto_policy_file);
  for (const char* name : {"jdk.tls.disabledAlgorithms", "jdk.certpath.disabledAlgorithms", "jdk.disabled.namedCurves",
                           "jdk.sasl.disabledMechanisms"}) {
    if (named.security_property(name) == jvm.security_property(name)) continue;
    std::string both;
    for (const std::string& list : {named.security_property(name), jvm.security_property(name)})
      for (const std::string& rule : split_quoted_list(list)) both += (both.empty() ? "" : ", ") + rule;
    jvm.security_properties[name] = both;
  }
}

}  // namespace

JvmSecurity JvmSecurity::of_process() {
  JvmSecurity jvm;
  jvm.options = JvmOptions::of_process();
  jvm.file = jvm.options.find("java.security.properties").value_or("");
  // With "==", the file replaces Java's defaults. Hayward keeps them, so the file can only make it stricter.
  if (jvm.file.starts_with('=')) jvm.file.erase(0, 1);
  if (jvm.file.empty()) return jvm;
  jvm.file = path_named_by(jvm.file, jvm.options);
  int files_left = 100;
  jvm.file_is_unreadable = !load_security_file(jvm.file, jvm, files_left);
  if (lower(jvm.security_property("security.useSystemPropertiesFile")) == "true" && jvm.host_has_crypto_policy())
    add_crypto_policy(jvm, files_left);
  return jvm;
}

bool JvmSecurity::host_has_crypto_policy() const {
  std::error_code ignored;
  return lower(options.find("java.security.disableSystemPropertiesFile").value_or("")) != "true" &&
         std::filesystem::exists(crypto_policy_file, ignored);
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
  // Red Hat's policies have this option among the security properties. Like all of them, it can only be stricter.
  const auto least_dh_bits = parse_integer(security_property("jdk.tls.ephemeralDHKeySize"), rules.dh_bits, INT32_MAX);
  rules.dh_bits = static_cast<int>(least_dh_bits.value_or(rules.dh_bits));
  read_number("ephemeralDHKeySize", rules.dh_bits);
  read_number("maxCertificateChainLength", rules.max_chain_length);
  read_number(role + ".maxInboundCertificateChainLength", rules.max_chain_length);
  return rules;
}

}  // namespace hayward::config
