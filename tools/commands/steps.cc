#include "tools/commands/steps.h"

#include <utility>

#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {

std::optional<config::ServerConfig> check_settings(const std::expected<Properties, config::Faults>& properties) {
  auto settings = properties ? config::read_server_config(*properties) : std::unexpected(properties.error());
  if (settings) return std::move(*settings);
  for (const auto& fault : settings.error()) report_error(exit_usage, fault);
  return std::nullopt;
}

}  // namespace hayward::tools
