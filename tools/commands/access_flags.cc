// See access_flags.h.
#include "tools/commands/access_flags.h"

#include <fmt/format.h>

#include <cstdlib>
#include <tuple>
#include <utility>

#include "tools/lib/base/stop.h"

namespace hayward::tools {
namespace {

std::pair<std::string, ValueSource> flag_or_variable(const std::optional<std::string>& flag, const char* variable,
                                                     const char* built_in) {
  if (flag) return {*flag, ValueSource::given};
  if (const char* value = std::getenv(variable); value != nullptr && *value != '\0')
    return {value, ValueSource::variable};
  return {built_in, ValueSource::built_in};
}

}  // namespace

void add_access_flags(CLI::App& command, AccessFlags& flags) {
  command.add_option_function<std::string>(
      "--controller,--bootstrap-controller", [&flags](const std::string& value) { flags.controller = value; },
      fmt::format("host:port,... of one or more controllers; default: ${},\nor else those in the file of "
                  "--command-config, or else {}",
                  controller_variable, default_controller));
  command.add_option_function<std::string>(
      "--command-config", [&flags](const std::string& value) { flags.command_config = value; },
      fmt::format("{};\ndefault: ${}", command_config_help, command_config_variable));
}

void resolve_access(const AccessFlags& flags, ControllerAccess& access, const NodeKind& nodes) {
  std::tie(access.servers, access.servers_source) =
      flag_or_variable(flags.controller, nodes.variable, nodes.default_address);
  // An empty flag is usually a mistake in a script, so it must not lead to some other cluster.
  if (access.addresses().empty())
    throw Stop(exit_usage, "{}: expected host:port[,host:port...], found nothing",
               flags.controller ? nodes.flag : nodes.variable);
  std::tie(access.command_config, access.command_config_source) =
      flag_or_variable(flags.command_config, command_config_variable, "");
  const char* source = flags.command_config ? "--command-config" : command_config_variable;
  access.security = or_stop(load_client_security(access.command_config, source), exit_usage);
  // The default address may belong to another cluster than the one that the file names.
  const bool names_cluster = !access.security.controllers.empty() || !access.security.brokers.empty();
  if (access.servers_source != ValueSource::built_in || !names_cluster) return;
  access.servers = access.security.*nodes.in_file;
  access.servers_source = ValueSource::command_config;
  if (!access.addresses().empty()) return;
  throw Stop(exit_usage, "{} names a cluster, but not the nodes that this command needs; add {} HOST:PORT",
             access.command_config, nodes.flag);
}

}  // namespace hayward::tools
