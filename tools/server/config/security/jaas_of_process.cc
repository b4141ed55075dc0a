#include "tools/server/config/security/jaas_of_process.h"

#include <pwd.h>
#include <unistd.h>

#include "tools/server/config/security/jvm_security.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

constexpr std::string_view property = "java.security.auth.login.config";

// The path of the JAAS file; "" when no option names one.
std::string jaas_file_path() {
  std::string path = find_java_property(property);
  // Java also accepts "==" instead of "=" before the path, and a path that begins with "file:".
  if (path.starts_with('=')) path.erase(0, 1);
  if (path.starts_with("file:")) path.erase(0, 5);
  return path;
}

// The JVM defines these properties itself.
std::optional<std::string> built_in_property(std::string_view name) {
  if (name == "/" || name == "file.separator") return "/";
  if (name == "java.io.tmpdir") return "/tmp";
  std::error_code ignored;
  if (name == "user.dir") return std::filesystem::current_path(ignored).string();
  const passwd* user = name == "user.home" || name == "user.name" ? getpwuid(getuid()) : nullptr;
  if (user == nullptr) return std::nullopt;
  return name == "user.home" ? user->pw_dir : user->pw_name;
}

// Replaces each ${name} by this property of the JVM. Returns nullopt if a property is not set.
std::optional<std::string> expand_properties(std::string text, const JvmOptions& jvm) {
  for (std::size_t at = text.find("${"); at != std::string::npos; at = text.find("${", at)) {
    const bool is_literal = text.compare(at, 3, "${{") == 0;
    const std::size_t end = text.find(is_literal ? "}}" : "}", at);
    if (end == std::string::npos || is_literal) {
      at = end;
      continue;
    }
    const std::string name = text.substr(at + 2, end - at - 2);
    const auto value = jvm.properties.contains(name) ? jvm.find(name) : built_in_property(name);
    if (!value) return std::nullopt;
    text.replace(at, end + 1 - at, *value);
    at += value->size();
  }
  return text;
}

std::expected<std::vector<JaasLogin>, std::string> expand_logins(std::vector<JaasLogin> logins,
                                                                 const std::string& path) {
  const JvmSecurity jvm = JvmSecurity::of_process();
  if (jvm.security_property("policy.expandProperties") == "false") return logins;
  for (JaasLogin& login : logins) {
    for (auto& [name, value] : login.options) {
      const auto expanded = expand_properties(value.reveal(), jvm.options);
      if (!expanded || (expanded->empty() && !value.reveal().empty())) {
        return std::unexpected(path + ": the option " + name +
                               " contains ${NAME}; expected -DNAME=VALUE among the options of the JVM, found no value");
      }
      value = Secret(*expanded);
    }
  }
  return logins;
}

}  // namespace

std::expected<std::vector<JaasLogin>, std::string> read_jaas_file_logins(std::string_view listener) {
  const std::string path = jaas_file_path();
  const std::string own_section = listener == listener_of_tools ? "KafkaClient" : lower(listener) + ".KafkaServer";
  if (!path.empty()) {
    const auto text = tools::read_file(path);
    if (!text) return std::unexpected("-D" + std::string(property) + ": cannot read the JAAS file " + path);
    const auto sections = parse_jaas_file(*text);
    if (!sections) return std::unexpected(path + ": " + sections.error());
    for (const auto& name : {own_section, std::string("KafkaServer")}) {
      const auto section = sections->find(name);
      if (section != sections->end() && !section->second.empty()) return expand_logins(section->second, path);
    }
  }
  const std::string wanted = listener == listener_of_tools ? own_section : "KafkaServer' or '" + own_section;
  return std::unexpected("Could not find a '" + wanted + "' entry in the JAAS configuration. System property '" +
                         std::string(property) + "' is " + (path.empty() ? "not set" : path));
}

}  // namespace hayward::config
