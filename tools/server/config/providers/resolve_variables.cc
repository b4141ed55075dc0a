#include "tools/server/config/providers/resolve_variables.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "engine/base/secret_parts.h"
#include "tools/server/config/misplaced_secrets.h"

namespace hayward::config {
namespace {

constexpr std::string_view providers_key = "config.providers";

struct Variable {
  std::size_t start = 0, end = 0;  // where ${...} begins and ends in the value of the setting
  std::string provider, path, key;
};

// The first ${provider:key} or ${provider:path:key} at or after `from`. Braces do not nest.
std::optional<Variable> find_variable(std::string_view value, std::size_t from) {
  while (true) {
    const auto start = value.find("${", from);
    if (start == std::string_view::npos) return std::nullopt;
    const auto close = value.find('}', start);
    if (close == std::string_view::npos) return std::nullopt;
    std::string_view content = value.substr(start + 2, close - start - 2);
    const auto colon = content.find(':');
    from = close + 1;
    if (colon == std::string_view::npos) continue;
    Variable variable{start, close + 1, std::string(content.substr(0, colon)), "", ""};
    content.remove_prefix(colon + 1);
    if (const auto second = content.find(':'); second != std::string_view::npos) {
      variable.path = content.substr(0, second);
      content.remove_prefix(second + 1);
    }
    variable.key = content;
    return variable;
  }
}

std::vector<Variable> find_variables(std::string_view value) {
  std::vector<Variable> found;
  while (auto variable = find_variable(value, found.empty() ? 0 : found.back().end))
    found.push_back(std::move(*variable));
  return found;
}

bool is_used(const Properties& properties, const std::string& provider) {
  return std::ranges::any_of(properties, [&](const auto& setting) {
    return std::ranges::count(find_variables(setting.second), provider, &Variable::provider) > 0;
  });
}

using Providers = std::map<std::string, std::unique_ptr<ConfigProvider>>;

// Returns the parameters of the provider `name`: the settings config.providers.<name>.param.*, without this prefix.
Properties parameters_of(const Properties& properties, const std::string& name) {
  const std::string prefix = std::string(providers_key) + "." + name + ".param.";
  Properties parameters;
  for (auto at = properties.lower_bound(prefix); at != properties.end() && at->first.starts_with(prefix); ++at)
    parameters[at->first.substr(prefix.size())] = at->second;
  return parameters;
}

std::expected<Providers, std::string> make_providers(const Properties& properties,
                                                     const ConfigProviderFactory& make_provider,
                                                     std::vector<std::string>& notes) {
  Providers providers;
  const auto names = properties.find(std::string(providers_key));
  if (names == properties.end()) return providers;
  // The setting config.providers lists the names of the providers. Kafka keeps white space around these names, and
  // ignores a provider without a class.
  for (std::string_view rest = names->second; !rest.empty();) {
    const auto comma = rest.find(',');
    const std::string name(rest.substr(0, comma));
    rest.remove_prefix(comma == std::string_view::npos ? rest.size() : comma + 1);
    const std::string class_key = std::string(providers_key) + "." + name + ".class";
    const auto class_name = properties.find(class_key);
    if (class_name == properties.end()) continue;
    auto provider = make_provider(class_name->second, parameters_of(properties, name));
    if (!provider) return std::unexpected("config provider " + name + ": " + provider.error());
    if (*provider == nullptr && !is_used(properties, name)) {
      notes.push_back(class_key + ": Hayward does not have this config provider, and no value uses it");
      continue;
    }
    if (*provider == nullptr) {
      return std::unexpected("Invalid value " + class_name->second + " for configuration " + class_key +
                             ": Could not load config provider class or one of its dependencies");
    }
    providers[name] = std::move(*provider);
  }
  return providers;
}

// The values that the providers returned, by provider and path.
using Answers = std::map<std::pair<std::string, std::string>, std::map<std::string, std::string>>;

std::expected<Answers, std::string> ask_providers(const Properties& properties, const Providers& providers,
                                                  std::vector<std::string>& notes) {
  std::map<std::pair<std::string, std::string>, std::set<std::string>> wanted;
  for (const auto& [name, value] : properties)
    for (const auto& variable : find_variables(value)) wanted[{variable.provider, variable.path}].insert(variable.key);
  Answers answers;
  for (const auto& [source, keys] : wanted) {
    const auto provider = providers.find(source.first);
    if (provider == providers.end()) continue;
    auto provided = provider->second->get(source.second, keys);
    if (!provided) return std::unexpected("config provider " + source.first + ": " + provided.error());
    for (const auto& warning : provided->warnings) notes.push_back("config provider " + source.first + ": " + warning);
    answers[source] = std::move(provided->values);
  }
  return answers;
}

// Returns a note that says why the value of the setting `name` still contains `variable`. If the provider is unknown,
// `variable` may be a part of a password, so the note does not contain it.
std::string unresolved(const std::string& name, std::string_view variable, bool provider_is_known) {
  if (!provider_is_known)
    return name + ": the value refers to a provider that config.providers does not define; ${...} stays as it is";
  // People write a default as in a shell, ${env:NAME:-password}, although no provider supports that.
  const std::size_t fallback =
      std::min(variable.find(":-"), variable.starts_with("${env:") ? variable.find('-') : variable.npos);
  const std::string rest = fallback == std::string_view::npos ? "" : ":-" + std::string(hidden_text) + "}";
  return name + ": " + shown_value("", variable.substr(0, fallback)) + rest +
         " has no value, so this text stays as it is";
}

std::string replace_variables(const std::string& name, const std::string& value, const Answers& answers,
                              std::vector<std::string>& notes) {
  std::string replaced;
  std::size_t copied = 0;
  for (const auto& variable : find_variables(value)) {
    const auto answer = answers.find({variable.provider, variable.path});
    const auto found = answer == answers.end() ? std::map<std::string, std::string>::const_iterator{}
                                               : answer->second.find(variable.key);
    if (answer == answers.end() || found == answer->second.end()) {
      const auto text = std::string_view(value).substr(variable.start, variable.end - variable.start);
      notes.push_back(unresolved(name, text, answer != answers.end()));
      continue;
    }
    replaced.append(value, copied, variable.start - copied).append(found->second);
    copied = variable.end;
  }
  return replaced.append(value, copied);
}

}  // namespace

std::expected<ResolvedProperties, std::string> resolve_variables(const Properties& properties,
                                                                 const ConfigProviderFactory& make_provider) {
  hide_misplaced_secrets(properties);
  ResolvedProperties resolved;
  const auto providers = make_providers(properties, make_provider, resolved.notes);
  if (!providers) return std::unexpected(providers.error());
  if (providers->empty()) {
    resolved.values = properties;
    return resolved;
  }
  const auto answers = ask_providers(properties, *providers, resolved.notes);
  if (!answers) return std::unexpected(answers.error());
  for (const auto& [name, value] : properties)
    resolved.values[name] = replace_variables(name, value, *answers, resolved.notes);
  hide_misplaced_secrets(resolved.values);
  return resolved;
}

}  // namespace hayward::config
