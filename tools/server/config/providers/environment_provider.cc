#include "tools/server/config/providers/environment_provider.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include "tools/server/config/java_pattern.h"

namespace hayward::config {
namespace {

class EnvironmentProvider : public ConfigProvider {
 public:
  explicit EnvironmentProvider(std::optional<JavaPattern> allowed) : allowed_(std::move(allowed)) {}

  std::expected<ProvidedValues, std::string> get(const std::string& path,
                                                 const std::set<std::string>& keys) const override {
    if (!path.empty())
      return std::unexpected("Path is not supported for EnvVarConfigProvider, invalid value '" + path + "'");
    ProvidedValues provided;
    for (const auto& key : keys) {
      if (allowed_ && !allowed_->matches(key)) continue;
      if (const char* value = std::getenv(key.c_str())) provided.values[key] = value;
    }
    return provided;
  }

 private:
  std::optional<JavaPattern> allowed_;
};

}  // namespace

std::expected<std::unique_ptr<ConfigProvider>, std::string> make_environment_provider(const Properties& parameters) {
  std::optional<JavaPattern> allowed;
  if (const auto pattern = parameters.find("allowlist.pattern"); pattern != parameters.end()) {
    auto compiled = JavaPattern::compile(pattern->second);
    if (!compiled) return std::unexpected("allowlist.pattern: " + compiled.error());
    allowed = std::move(*compiled);
  }
  return std::make_unique<EnvironmentProvider>(std::move(allowed));
}

}  // namespace hayward::config
