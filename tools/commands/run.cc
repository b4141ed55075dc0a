// `hayward run`: reads the configuration and runs the controller until SIGTERM or SIGINT.
// Owner: tools. The main thread is shard 0.
#include "tools/commands/commands.h"
#include "tools/commands/steps.h"
#include "tools/server/process/descriptor_limit.h"
#include "tools/server/run/server.h"

namespace hayward::tools {
namespace {

struct RunCommandOptions {
  std::string config;
  std::vector<std::string> overrides;
  bool accept_data_loss = false;
};

}  // namespace

int serve(const config::ServerConfig& settings, bool accept_data_loss) noexcept {
  raise_descriptor_limit();
  return run_server(settings, accept_data_loss);
}

int run(const std::expected<Properties, config::Faults>& properties, bool accept_data_loss) {
  return serve(check_settings_to_run(properties, accept_data_loss), accept_data_loss);
}

void add_accept_data_loss(CLI::App& command, bool& accept_data_loss) {
  command.add_flag("--accept-data-loss", accept_data_loss,
                   "start even if acknowledged metadata is damaged or missing; the log names what is lost");
}

void add_run(CLI::App& app) {
  auto* command = app.add_subcommand("run", "Run the controller until SIGTERM or SIGINT");
  auto options = std::make_shared<RunCommandOptions>();
  command->add_option("-c,--config", options->config, "the controller's server.properties")->required();
  command->add_option("--override", options->overrides, "key=value, replaces a setting of the file; may be repeated");
  add_accept_data_loss(*command, options->accept_data_loss);
  on_run(*command, [options] {
    return run(config::load_properties(options->config, options->overrides), options->accept_data_loss);
  });
}

}  // namespace hayward::tools
