#include "tools/server/config/security/jaas_of_process.h"

#include "tools/server/config/security/jvm_paths.h"
#include "tools/server/config/security/jvm_security.h"
#include "tools/server/config/text.h"
#include "tools/server/process/read_file.h"

namespace hayward::config {
namespace {

constexpr std::string_view property = "java.security.auth.login.config";

// Java reads the file of the option, and then those of the security properties. With "==" before the path, it reads
// only the first. If no file is named, it looks in the home folder.
std::vector<std::string> jaas_file_paths(const JvmSecurity& jvm) {
  std::vector<std::string> paths;
  const std::string allowed = lower(jvm.security_property("policy.allowSystemProperty"));
  const std::string option = allowed.empty() || allowed == "true" ? jvm.options.find(property).value_or("") : "";
  if (option.starts_with('=')) return {path_named_by(option.substr(1), jvm.options)};
  if (!option.empty()) paths.push_back(path_named_by(option, jvm.options));
  for (int number = 1;; ++number) {
    const std::string url = jvm.security_property("login.config.url." + std::to_string(number));
    if (url.empty()) break;
    paths.push_back(path_named_by(url, jvm.options));
  }
  if (!paths.empty()) return paths;
  const std::string at_home = path_named_by("${user.home}/.java.login.config", jvm.options);
  std::error_code ignored;
  if (std::filesystem::exists(at_home, ignored)) paths.push_back(at_home);
  return paths;
}

// `lenient` gets what Java would refuse.
std::expected<JaasSections, std::string> read_jaas_file(const std::string& path, std::vector<std::string>& lenient) {
  const auto text = tools::read_file(path);
  if (!text)
    return std::unexpected("-D" + std::string(property) + ": cannot read the JAAS file " + path + ": " +
                           text.error().reason());
  if (text->starts_with("\xFF\xFE") || text->starts_with("\xFE\xFF"))
    return std::unexpected(path + ": expected UTF-8, found UTF-16; save the file as UTF-8");
  auto file = parse_jaas_file(*text);
  // For Java, a byte order mark is a part of the first name, so it hides that section. If Java then falls back to
  // KafkaServer, the same users must count here.
  const std::string_view rest = without_byte_order_mark(*text);
  if (rest.size() < text->size() && !(file && file->sections.contains("KafkaServer"))) {
    if (auto without_mark = parse_jaas_file(rest); without_mark || !file) file = std::move(without_mark);
    lenient.push_back(path + ": it begins with a byte order mark");
  }
  if (!file) return std::unexpected(path + ": " + file.error());
  if (!file->refused_by_java.empty()) lenient.push_back(path + ": " + file->refused_by_java);
  return std::move(file->sections);
}

std::expected<JaasSections, std::string> read_jaas_files(const JvmSecurity& jvm, std::vector<std::string>& lenient) {
  JaasSections all;
  for (const std::string& path : jaas_file_paths(jvm)) {
    auto sections = read_jaas_file(path, lenient);
    if (!sections) return sections;
    all.merge(*sections);
    if (!sections->empty()) lenient.push_back(path + ": an earlier file has the section " + sections->begin()->first);
  }
  return all;
}

std::expected<std::vector<JaasLogin>, std::string> expand_logins(const JaasSections::value_type& section,
                                                                 const JvmSecurity& jvm) {
  std::vector<JaasLogin> logins = section.second;
  if (jvm.security_property("policy.expandProperties") == "false") return logins;
  for (JaasLogin& login : logins) {
    for (auto& [name, value] : login.options) {
      const auto expanded = expand_jvm_properties(value.reveal(), jvm.options);
      if (!expanded || (expanded->empty() && !value.reveal().empty())) {
        return std::unexpected("the option " + name + " in the JAAS section " + section.first +
                               " contains ${NAME}; expected -DNAME=VALUE among the options of the JVM, found no value");
      }
      value = Secret(*expanded);
    }
  }
  return logins;
}

}  // namespace

std::expected<std::vector<JaasLogin>, std::string> read_jaas_file_logins(std::string_view listener) {
  const JvmSecurity jvm = JvmSecurity::of_process();
  std::vector<std::string> lenient;
  const auto sections = read_jaas_files(jvm, lenient);
  if (!sections) return std::unexpected(sections.error());
  const std::string own_section = listener == listener_of_tools ? "KafkaClient" : lower(listener) + ".KafkaServer";
  for (const auto& name : {own_section, std::string("KafkaServer")}) {
    const auto section = sections->find(name);
    if (section == sections->end() || section->second.empty()) continue;
    // Like Kafka, judge only the modules of this section. The others may belong to other programs.
    for (const JaasLogin& login : section->second)
      if (const auto allowed = check_jaas_module(login); !allowed) return std::unexpected(allowed.error());
    return expand_logins(*section, jvm);
  }
  const std::string wanted = listener == listener_of_tools ? own_section : "KafkaServer' or '" + own_section;
  return std::unexpected("Could not find a '" + wanted + "' entry in the JAAS configuration. System property '" +
                         std::string(property) + "' is " + jvm.options.find(property).value_or("not set"));
}

std::vector<std::string> jaas_file_notes() {
  const JvmSecurity jvm = JvmSecurity::of_process();
  std::vector<std::string> notes;
  for (const auto& section : read_jaas_files(jvm, notes).value_or(JaasSections{}))
    if (const auto logins = expand_logins(section, jvm); !logins) notes.push_back(logins.error());
  for (std::string& note : notes)
    note += ". Java would not read the JAAS file like this, so correct it before you go back to Kafka's own controller";
  return notes;
}

}  // namespace hayward::config
