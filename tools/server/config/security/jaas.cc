#include "tools/server/config/security/jaas.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "engine/base/secret_parts.h"
#include "engine/base/unicode.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/config/security/java_tokens.h"
#include "tools/server/config/text.h"

namespace hayward::config {
namespace {

using Kind = JavaToken::Kind;

// Java login modules that can run code from a remote server. Kafka refuses them.
constexpr std::array<std::string_view, 2> refused_modules = {"com.sun.security.auth.module.JndiLoginModule",
                                                             "com.sun.security.auth.module.LdapLoginModule"};

// Returns the name of an option for an error message. Hides unknown names: if a password has no quotes, a part of it
// can look like the name of an option.
std::string shown_option(const std::optional<std::string>& name, bool has_equals) {
  constexpr std::array<std::string_view, 11> known = {"username",    "password",       "tokenauth", "useKeyTab",
                                                      "storeKey",    "keyTab",         "principal", "serviceName",
                                                      "isInitiator", "useTicketCache", "debug"};
  if (!name) return "null";
  const bool shown = std::ranges::find(known, *name) != known.end() || (has_equals && name->starts_with("user_"));
  return shown ? *name : std::string(hidden_text);
}

std::expected<void, std::string> check_flag(const JavaToken& flag) {
  if (flag.kind == Kind::end) return std::unexpected("Login module control flag not specified in JAAS config");
  if (!flag.text) return std::unexpected("Login module control flag is not available in the JAAS config");
  const std::string name = to_upper(*flag.text);
  if (name != "REQUIRED" && name != "REQUISITE" && name != "SUFFICIENT" && name != "OPTIONAL")
    return std::unexpected("Invalid login module control flag '[hidden]' in JAAS config");
  return {};
}

// Reads one module, up to its semicolon. `first` is the token that the module begins with. Kafka's setting allows more
// than a file of the JDK: `fits_file` becomes false at single quotes, and at an option whose name is not a text.
std::expected<JaasLogin, std::string> read_module(JavaTokens& tokens, const JavaToken& first, bool& fits_file) {
  const auto noted = [&](JavaToken token) {
    if (!token.text || token.character == U'\'') fits_file = false;
    return token;
  };
  JaasLogin login;
  login.module = noted(first).text.value_or("");
  hide_misplaced_secret("", login.module);
  if (const auto flag = check_flag(noted(tokens.next())); !flag) return std::unexpected(flag.error());
  JavaToken token = tokens.next();
  for (; token.kind != Kind::end && !token.is(U';'); token = tokens.next()) {
    const auto name = noted(token).text;
    const bool has_equals = tokens.next().is(U'=');
    auto value = has_equals ? noted(tokens.next()).text : std::nullopt;
    if (!value)
      return std::unexpected("Value not specified for key '" + shown_option(name, has_equals) + "' in JAAS config");
    if (name && !name->starts_with("user_")) hide_misplaced_secret(*name, *value);
    if (name) login.options[*name] = Secret(std::move(*value));
  }
  if (token.kind == Kind::end) return std::unexpected("JAAS config entry not terminated by semi-colon");
  if (login.module.empty()) return std::unexpected("Login module not specified in JAAS config");
  return login;
}

// Reads a section after its name.
std::expected<std::vector<JaasLogin>, std::string> read_section(JavaTokens& tokens, bool& fits_file) {
  if (!tokens.next().is(U'{'))
    return std::unexpected("expected sections of the form NAME { ... }; (comments begin with // and not with #)");
  std::vector<JaasLogin> modules;
  for (JavaToken token = tokens.next(); !token.is(U'}'); token = tokens.next()) {
    if (token.kind == Kind::end) return std::unexpected("expected a } at the end of the section");
    auto login = read_module(tokens, token, fits_file);
    if (!login) return std::unexpected(login.error());
    modules.push_back(std::move(*login));
  }
  if (!tokens.next().is(U';')) return std::unexpected("expected a ; after the } of a section");
  return modules;
}

}  // namespace

std::expected<void, std::string> check_jaas_module(const JaasLogin& login) {
  const std::string name(trim(login.module));
  if (std::ranges::find(refused_modules, name) == refused_modules.end()) return {};
  return std::unexpected(name + " is not allowed");
}

std::expected<JaasLogin, std::string> parse_jaas_line(std::string_view line) {
  JavaTokens tokens(line);
  std::vector<JaasLogin> modules;
  for (JavaToken token = tokens.next(); token.kind != Kind::end; token = tokens.next()) {
    bool fits_file = true;
    auto login = read_module(tokens, token, fits_file);
    if (!login) return login;
    modules.push_back(std::move(*login));
  }
  if (modules.empty()) return std::unexpected("Login module not specified in JAAS config");
  if (modules.size() != 1) {
    return std::unexpected("JAAS config property contains " + std::to_string(modules.size()) +
                           " login modules, should be 1 module");
  }
  if (const auto allowed = check_jaas_module(modules[0]); !allowed) return std::unexpected(allowed.error());
  return std::move(modules[0]);
}

std::expected<JaasFile, std::string> parse_jaas_file(std::string_view text) {
  JavaTokens tokens(text, JavaTokens::Syntax::file);
  JaasFile file;
  for (JavaToken name = tokens.next(); name.kind != Kind::end; name = tokens.next()) {
    bool fits_file = true;
    auto modules = read_section(tokens, fits_file);
    if (!modules) return std::unexpected("line " + std::to_string(tokens.line()) + ": " + modules.error());
    // Java also accepts a number or a sign as a name. Nothing can ask for such a section.
    const auto [section, is_new] = file.sections.try_emplace(name.text.value_or(""), *modules);
    if (file.refused_by_java.empty() && !(is_new && fits_file)) {
      file.refused_by_java =
          "the section that ends in line " + std::to_string(tokens.line()) +
          (is_new ? " has single quotes, or an option without a name" : " has the same name as an earlier one");
    }
    // A second section with the same name only adds other kinds of modules, so that it lets no more users in.
    for (JaasLogin& login : *modules)
      if (std::ranges::count(section->second, login.module, &JaasLogin::module) == 0)
        section->second.push_back(std::move(login));
  }
  return file;
}

}  // namespace hayward::config
