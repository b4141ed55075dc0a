#include "tools/commands/steps.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "engine/base/json.h"
#include "tools/commands/container_directory.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {

std::optional<config::ServerConfig> check_settings(const std::expected<Properties, config::Faults>& properties,
                                                   config::Purpose purpose) {
  auto settings = properties ? config::read_server_config(*properties, purpose) : std::unexpected(properties.error());
  if (settings) return std::move(*settings);
  for (const auto& fault : settings.error()) report_error(exit_usage, fault);
  return std::nullopt;
}

// The launcher has no flags. So for the repair of its log, any controller can run alone.
bool can_run_alone(const config::ServerConfig& settings, bool accept_data_loss) {
  if (!settings.needs_jvm || accept_data_loss) return true;
  report_error(exit_usage, settings.has_broker
                               ? "process.roles: this node also has a broker, which needs Kafka's JVM. Start it with "
                                 "Kafka's script and the launcher; see docs/operating/migrate.md#combined-nodes"
                               : "hayward.jmx.enable: the MBeans need Kafka's JVM. Start this node with Kafka's script "
                                 "and the launcher; see docs/operating/migrate.md#the-launcher");
  return false;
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
      std::puts(Json()
                    .begin_object()
                    .key("done")
                    .value(false)
                    .key("error")
                    .value(without_secrets(line))
                    .end_object()
                    .text()
                    .c_str());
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
