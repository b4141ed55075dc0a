// Parses arbitrary text as each of these: JAAS lines, JAAS files, rules that map the names of certificates or of
// Kerberos, and values with variables.
// links: hayward_config
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/jaas.h"
#include "tools/server/config/security/kerberos_names.h"
#include "tools/server/config/security/principal_mapping.h"
#include "tools/server/config/text.h"

namespace {

using namespace hayward;

// Returns the name of each key as its value, so that no file and no environment variable is read.
class EchoProvider : public config::ConfigProvider {
 public:
  std::expected<config::ProvidedValues, std::string> get(const std::string&,
                                                         const std::set<std::string>& keys) const override {
    config::ProvidedValues provided;
    for (const auto& key : keys) provided.values[key] = key;
    return provided;
  }
};

void resolve(const std::string& value) {
  const Properties properties{{"config.providers", "p"}, {"config.providers.p.class", "P"}, {"key", value}};
  const auto resolved = config::resolve_variables(
      properties, [](std::string_view, const Properties&) { return std::make_unique<EchoProvider>(); });
  // EchoProvider replaces a variable by a part of its own text, so a resolved value is never longer than before. A
  // value without variables stays the same.
  if (!resolved || resolved->values.at("key").size() > value.size()) std::abort();
  if (!value.contains("${p:") && resolved->values.at("key") != value) std::abort();
}

}  // namespace

// The first byte selects the tested function. Mapping rules and the name that they map are separated by a line feed.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 4) {
    case 0: (void)config::parse_jaas_line(text); break;
    case 1: resolve(text); break;
    case 3: (void)config::parse_jaas_file(text); break;
    default: {
      const auto line_end = text.find('\n');
      const std::string_view rules = std::string_view(text).substr(0, line_end);
      const std::string_view name = line_end == std::string::npos ? "" : std::string_view(text).substr(line_end + 1);
      if (const auto mapping = config::PrincipalMapping::parse(rules)) (void)mapping->apply(name);
      if (const auto names = config::KerberosNames::parse(config::split_list(rules), "LAB")) (void)names->apply(name);
    }
  }
  return 0;
}
