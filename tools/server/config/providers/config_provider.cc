#include "tools/server/config/providers/config_provider.h"

#include "tools/server/config/providers/environment_provider.h"
#include "tools/server/config/providers/file_providers.h"
#include "tools/server/config/providers/kubernetes_provider.h"

namespace hayward::config {

std::expected<std::unique_ptr<ConfigProvider>, std::string> make_config_provider(std::string_view class_name,
                                                                                 const Properties& parameters) {
  if (class_name == "org.apache.kafka.common.config.provider.EnvVarConfigProvider")
    return make_environment_provider(parameters);
  if (class_name == "org.apache.kafka.common.config.provider.FileConfigProvider") return make_file_provider(parameters);
  if (class_name == "org.apache.kafka.common.config.provider.DirectoryConfigProvider")
    return make_directory_provider(parameters);
  if (is_kubernetes_provider(class_name)) return make_kubernetes_provider(class_name, parameters);
  return nullptr;
}

}  // namespace hayward::config
