// `hayward container`: the command that the container image runs. Like the image apache/kafka, it takes its settings
// from the environment. So a compose file for apache/kafka needs no change except the name of the image. The image
// apache/kafka supports only static voters. This command also supports a dynamic quorum, with the options of
// `hayward format`.
// Owner: tools. The main thread is shard 0.
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <utility>

#include "net/inbound/listener.h"
#include "tools/commands/commands.h"
#include "tools/commands/container_directory.h"
#include "tools/commands/format/format_command.h"
#include "tools/commands/steps.h"
#include "tools/lib/base/wait.h"
#include "tools/server/config/environment.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/launcher/metrics_port.h"
#include "tools/server/monitor/http_settings.h"
#include "tools/server/process/read_file.h"
#include "tools/server/run/directories.h"

namespace hayward::tools {
namespace {

constexpr const char* mounted_file = "/mnt/shared/config/server.properties";
// The image apache/kafka has the same default cluster id, so its brokers can join a cluster with this controller.
constexpr const char* default_cluster_id = "5L6g3nShT-eMCtK--X86sw";
// The settings of a cluster with one controller. The container uses them if it gets no settings.
constexpr const char* default_settings = R"(process.roles=controller
node.id=1
listeners=CONTROLLER://:9093
advertised.listeners=CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
controller.quorum.voters=1@localhost:9093
log.dirs=/var/lib/kafka/data
)";

// A lost volume looks like a first start. The operator reads this when the node runs, and has usually caught up.
constexpr const char* advice_after_formatting =
    "If this controller has lost its disk, leave the others running, so that it catches up from their leader. In a "
    "static quorum, it then needs nothing more; for a dynamic one, see docs/operating/recovery.md#replace-one-voter. "
    "If most disks are lost, and `hayward recover` has not run on any controller yet, follow that guide from its "
    "start";

// The text of the mounted file, followed by the settings from environment variables. If a key occurs twice, the last
// value counts.
std::expected<Properties, config::Faults> read_settings() {
  const auto mounted = read_file(mounted_file);
  if (!mounted && !mounted.error().is_missing())
    return std::unexpected(config::Faults{mounted.error().line(mounted_file)});
  std::string text = mounted ? *mounted + '\n' : "";
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string setting = config::setting_of_variable(*variable);
    if (!setting.empty()) text += setting + '\n';
  }
  auto parsed = parse_properties(text.find_first_not_of(" \t\r\n") == std::string::npos ? default_settings : text);
  if (!parsed) {
    return std::unexpected(config::Faults{"the settings of the container, line " + std::to_string(parsed.error().line) +
                                          ": " + parsed.error().what});
  }
  config::hide_misplaced_secrets(*parsed);
  launcher::open_port_of_image(*parsed);
  return std::move(*parsed);
}

// Beside a running controller, the start must fail before it formats a directory.
void check_ports_are_free(const config::ServerConfig& settings) {
  std::vector<net::ListenerSpec> wanted;
  for (const auto& listener : settings.net.listeners) wanted.push_back({listener.name, listener.host, listener.port});
  if (const auto http = read_http_settings(settings.node.static_configs).value_or(std::nullopt))
    wanted.push_back({"hayward.http.listener", http->host, http->port});
  // The kernel needs some time to close the listener of a killed process.
  for (Wait wait(std::chrono::seconds(1), std::chrono::milliseconds(50));;) {
    const auto tried = net::try_listeners(wanted);
    const auto taken = std::ranges::find(tried, EADDRINUSE, &net::TriedListener::error);
    if (taken == tried.end()) return;
    if (wait.again()) continue;
    throw Stop(exit_unavailable,
               "{}: the port is already in use, so nothing was formatted. `ss -ltnp` names the program that has it",
               taken->description);
  }
}

int run_container(FormatOptions first_start, bool accept_data_loss) {
  auto properties = read_settings();
  std::vector<std::string> notes;
  if (properties) or_stop(choose_container_directory(*properties, notes), exit_refused);
  auto settings = check_settings_to_run(properties, accept_data_loss);
  const char* variable = std::getenv("CLUSTER_ID");
  const bool has_cluster_id = variable != nullptr && *variable != '\0';
  const std::string cluster_id = has_cluster_id ? variable : default_cluster_id;
  if (container_must_format(settings, cluster_id)) {
    check_ports_are_free(settings);
    first_start.arguments.cluster_id = cluster_id;
    first_start.ignore_formatted = true;
    first_start.may_lower_level = false;
    if (const int code = format(first_start, properties); code != exit_ok) return code;
    notes.push_back(settings.log.metadata_dir.string() + " has been formatted for a new node. " +
                    advice_after_formatting);
  }
  const auto identity = read_identity(settings.log, settings.node.node_id);
  if (has_cluster_id && identity && identity->cluster_id != cluster_id)
    notes.push_back("CLUSTER_ID has no effect, because the directory belongs to the cluster " + identity->cluster_id);
  settings.notes.insert(settings.notes.end(), notes.begin(), notes.end());
  return serve(settings, accept_data_loss);
}

}  // namespace

std::expected<Properties, config::Faults> read_container_settings() { return read_settings(); }

void add_container(CLI::App& app) {
  auto* command = app.add_subcommand(
      "container", "Format if necessary, and run, with settings from KAFKA_* variables (for the container image)");
  auto first_start = std::make_shared<FormatOptions>();
  add_format_options(*command, first_start->arguments);
  auto accept_data_loss = std::make_shared<bool>(false);
  add_accept_data_loss(*command, *accept_data_loss);
  on_run(*command, [first_start, accept_data_loss] { return run_container(*first_start, *accept_data_loss); });
}

}  // namespace hayward::tools
