#include "tools/commands/steps.h"

#include <cstdio>
#include <filesystem>
#include <utility>

#include "engine/base/json.h"
#include "tools/commands/commands.h"
#include "tools/commands/container_directory.h"
#include "tools/server/process/exit_code.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {

config::ServerConfig check_settings(const std::expected<Properties, config::Faults>& properties,
                                    config::Purpose purpose) {
  auto settings = properties ? config::read_server_config(*properties, purpose) : std::unexpected(properties.error());
  if (settings) return std::move(*settings);
  const config::Faults& faults = settings.error();
  for (std::size_t i = 0; i + 1 < faults.size(); ++i) report_error(exit_usage, faults[i]);
  throw Stop(exit_usage, faults.back());
}

// The launcher has no flags. So for the repair of its log, any controller can run alone.
config::ServerConfig check_settings_to_run(const std::expected<Properties, config::Faults>& properties,
                                           bool accept_data_loss) {
  auto settings = check_settings(properties, config::Purpose::serve);
  if (!settings.needs_jvm || accept_data_loss) return settings;
  throw Stop(exit_usage, settings.has_broker
                             ? "process.roles: this node also has a broker, which needs Kafka's JVM. Start it with "
                               "Kafka's script and the launcher; see docs/operating/migrate.md#combined-nodes"
                             : "hayward.jmx.enable: the MBeans need Kafka's JVM. Start this node with Kafka's script "
                               "and the launcher; see docs/operating/migrate.md#the-launcher");
}

std::expected<Properties, config::Faults> read_node_settings(const std::string& file, bool container,
                                                             std::vector<std::string>& notes) {
  if (container == !file.empty()) throw Stop(exit_usage, "expected either --config FILE or --container");
  if (!container) return config::load_properties(file, {});
  auto properties = read_container_settings();
  if (properties) or_stop(choose_container_directory(*properties, notes), exit_refused);
  return properties;
}

int run_until_stop(const std::function<int()>& steps, bool json) {
  const auto stopped = [&](int exit_code, const char* line) {
    if (json) {
      Json error;
      error.begin_object().key("done").value(false).key("error").value(without_secrets(line));
      std::puts(error.end_object().text().c_str());
    }
    std::fflush(stdout);
    return report_error(exit_code, line);
  };
  try {
    return steps();
  } catch (const Stop& stop) {
    return stopped(stop.exit_code, stop.what());
  } catch (const std::filesystem::filesystem_error& error) {
    return stopped(exit_failed, error.what());
  }
}

// CLI11 calls this only when it has accepted the whole command line.
void on_run(CLI::App& command, std::function<int()> run) {
  command.callback([&command, run = std::move(run)] {
    const CLI::Option* json = command.get_option_no_throw("--json");
    const bool is_json = json != nullptr && json->get_items_expected_max() == 0 && json->as<bool>();
    if (const int code = run_until_stop(run, is_json); code != exit_ok) throw CLI::RuntimeError(code);
  });
}

}  // namespace hayward::tools
