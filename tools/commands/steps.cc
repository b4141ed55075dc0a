#include "tools/commands/steps.h"

#include <utility>

#include "tools/commands/container_directory.h"
#include "tools/recovery/stop.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {

std::optional<config::ServerConfig> check_settings(const std::expected<Properties, config::Faults>& properties) {
  auto settings = properties ? config::read_server_config(*properties) : std::unexpected(properties.error());
  if (settings) return std::move(*settings);
  for (const auto& fault : settings.error()) report_error(exit_usage, fault);
  return std::nullopt;
}

std::expected<Properties, config::Faults> read_node_settings(const std::string& file, bool container,
                                                             std::vector<std::string>& notes) {
  if (container == !file.empty()) throw recovery::Stop(exit_usage, "expected either --config FILE or --container");
  if (!container) return config::load_properties(file, {});
  auto properties = read_container_settings();
  if (!properties) return properties;
  if (const auto chosen = choose_container_directory(*properties, notes); !chosen)
    recovery::refuse("{}", chosen.error());
  return properties;
}

}  // namespace hayward::tools
