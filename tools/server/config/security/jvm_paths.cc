// See jvm_paths.h.
#include "tools/server/config/security/jvm_paths.h"

#include <pwd.h>
#include <unistd.h>

#include <charconv>
#include <filesystem>

#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

// The JVM defines these properties itself.
std::optional<std::string> built_in_property(std::string_view name) {
  if (name == "/" || name == "file.separator") return "/";
  if (name == "java.io.tmpdir") return "/tmp";
  // Red Hat's Java chooses a list of providers by this name. They do not matter for OpenSSL's FIPS mode.
  if (name == "__redhat_fips__") return "false";
  std::error_code ignored;
  if (name == "user.dir") return std::filesystem::current_path(ignored).string();
  const passwd* user = name == "user.home" || name == "user.name" ? getpwuid(getuid()) : nullptr;
  if (user == nullptr) return std::nullopt;
  return name == "user.home" ? user->pw_dir : user->pw_name;
}

std::string without_percent_escapes(std::string text) {
  for (std::size_t at = text.find('%'); at != std::string::npos && at + 2 < text.size(); at = text.find('%', at + 1)) {
    unsigned char byte = 0;
    const char* end = text.data() + at + 3;
    if (std::from_chars(end - 2, end, byte, 16).ptr == end) text.replace(at, 3, 1, static_cast<char>(byte));
  }
  return text;
}

}  // namespace

std::optional<std::string> expand_jvm_properties(std::string text, const JvmOptions& jvm, UnsetProperty unset) {
  for (std::size_t at = text.find("${"); at != std::string::npos; at = text.find("${", at)) {
    const bool is_literal = text.compare(at, 3, "${{") == 0;
    const std::size_t end = text.find(is_literal ? "}}" : "}", at);
    if (end == std::string::npos || is_literal) {
      at = end;
      continue;
    }
    const std::string name = text.substr(at + 2, end - at - 2);
    const auto found = jvm.properties.contains(name) ? jvm.find(name) : built_in_property(name);
    if (!found && unset == UnsetProperty::fails) return std::nullopt;
    const std::string value = found.value_or("");
    text.replace(at, end + 1 - at, value);
    at += value.size();
  }
  return text;
}

std::string path_named_by(const std::string& text, const JvmOptions& jvm) {
  std::string path = expand_jvm_properties(text, jvm).value_or(text);
  if (!lower(path).starts_with("file:")) return path;
  path.erase(0, 5);
  if (lower(path).starts_with("//localhost/")) return without_percent_escapes(path.substr(11, path.find('#') - 11));
  if (path.starts_with("///")) path.erase(0, 2);
  // People also write a plain path after "file:", and Java tries that second.
  std::string decoded = without_percent_escapes(path.substr(0, path.find('#')));
  std::error_code ignored;
  return std::filesystem::exists(decoded, ignored) ? decoded : path;
}

}  // namespace hayward::config
