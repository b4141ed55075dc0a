#include "tools/commands/steps.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "engine/base/json.h"
#include "tools/commands/container_directory.h"
#include "tools/lib/base/stop.h"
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

int run_until_stop(bool json, const std::function<void()>& steps) {
  const auto stopped = [&](int exit_code, const char* line) {
    if (json)
      std::puts(Json().begin_object().key("done").value(false).key("error").value(line).end_object().text().c_str());
    std::fflush(stdout);
    return report_error(exit_code, line);
  };
  try {
    steps();
    return exit_ok;
  } catch (const recovery::Stop& stop) {
    return stopped(stop.exit_code, stop.what());
  } catch (const std::filesystem::filesystem_error& error) {
    return stopped(exit_failed, error.what());
  }
}

}  // namespace hayward::tools
