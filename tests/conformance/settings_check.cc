// Compares how Hayward and Kafka read security settings. Reads the output of Settings.java from standard input, and
// prints which results differ.
#include <array>
#include <cstdio>
#include <string>

#include "tools/server/config/kafka_keys.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/jaas.h"
#include "tools/server/config/security/principal_mapping.h"
#include "tools/server/config/text.h"

namespace {

using namespace hayward;

std::string read_text() {
  std::array<unsigned char, 4> size{};
  if (std::fread(size.data(), 1, size.size(), stdin) != size.size()) return {};
  std::string text(static_cast<std::size_t>(size[0]) << 24 | size[1] << 16 | size[2] << 8 | size[3], '\0');
  text.resize(std::fread(text.data(), 1, text.size(), stdin));
  return text;
}

std::string read_jaas(const std::string& line) {
  const auto login = config::parse_jaas_line(line);
  if (!login) {
    const std::string& error = login.error();
    const auto first = error.find('\''), last = error.rfind('\'');
    return "error: " + (first < last ? error.substr(0, first) + error.substr(last + 1) : error);
  }
  std::string text = login->module;
  for (const auto& [name, value] : login->options) text += "\n" + name + "=" + value.reveal();
  return text;
}

std::string map_name(const std::string& rules, const std::string& name) {
  const auto mapping = config::PrincipalMapping::parse(rules);
  if (!mapping) return "refused";
  const auto mapped = mapping->apply(name);
  return mapped ? "name: " + *mapped : "none";
}

// A config provider that has a value for every key, except for keys that contain "missing". Settings.java has the same
// provider.
class Provider : public config::ConfigProvider {
 public:
  std::expected<config::ProvidedValues, std::string> get(const std::string& path,
                                                         const std::set<std::string>& keys) const override {
    config::ProvidedValues provided;
    for (const auto& key : keys)
      if (!key.contains("missing")) provided.values[key] = "<" + path + "|" + key + ">";
    return provided;
  }
};

std::string resolve(const std::string& value) {
  const Properties properties{
      {"config.providers", "p,q"}, {"config.providers.p.class", "P"}, {"config.providers.q.class", "P"}, {"k", value}};
  const auto resolved = config::resolve_variables(
      properties, [](std::string_view, const Properties&) { return std::make_unique<Provider>(); });
  return resolved ? resolved->values.at("k") : resolved.error();
}

std::string check_key(const std::string& name, const std::string& value) {
  const config::Key* key = config::find_key(name);
  if (key == nullptr) return "unknown key";
  return config::check_value(*key, config::trim(value), "").value_or("");
}

std::string result_of(int kind, const std::string& input) {
  switch (kind) {
    case 'J': return read_jaas(input);
    case 'R': return map_name(input, read_text());
    case 'V': return resolve(input);
    default: return check_key(input, read_text());
  }
}

}  // namespace

int main() {
  long entries = 0, wrong = 0;
  for (int kind = std::getchar(); kind != EOF; kind = std::getchar()) {
    ++entries;
    const std::string input = read_text();
    const std::string ours = result_of(kind, input);
    const std::string kafkas = read_text();
    if (ours == kafkas || ++wrong > 150) continue;
    std::printf("%c [%s]\n  Kafka: [%s]\n  ours:  [%s]\n", kind, input.c_str(), kafkas.c_str(), ours.c_str());
  }
  std::printf("%ld entries, %ld wrong\n", entries, wrong);
  return wrong == 0 && entries > 0 ? 0 : 1;
}
