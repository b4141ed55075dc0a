// See access_flags.h.
#include "tools/commands/access_flags.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <tuple>
#include <utility>

#include "tools/lib/client/addresses.h"
#include "tools/lib/client/client.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {
namespace {

std::pair<std::string, ValueSource> flag_or_variable(const std::optional<std::string>& flag, const char* variable,
                                                     const char* built_in) {
  if (flag) return {*flag, ValueSource::given};
  if (const char* value = std::getenv(variable); value != nullptr && *value != '\0')
    return {value, ValueSource::variable};
  return {built_in, ValueSource::built_in};
}

// No login is tried, because a refused password may count against its user. Silence counts as a controller, because
// a short stall must not lead a script to another cluster.
bool default_may_be_controller(const ClientSecurity& security) {
  constexpr std::chrono::milliseconds patience{1000};
  const auto begun = std::chrono::steady_clock::now();
  if (auto client = Client::connect(default_controller, static_cast<int>(patience.count()), {.tls = security.tls}))
    if (const auto peer = client->peer()) return peer->implementation() != Implementation::no_controller;
  return std::chrono::steady_clock::now() - begun > patience / 2;
}

// The default comes first, because scripts that were written for 0.1.0 rely on it.
void consider_addresses_of_file(ControllerAccess& access) {
  const std::string& named = access.security.controllers;
  if (named.empty() || named == default_controller) return;
  if (!default_may_be_controller(access.security)) {
    access.servers = named;
    access.servers_source = ValueSource::command_config;
  } else if (std::ranges::none_of(split_addresses(named),
                                  [](const auto& address) { return address.ends_with(":9093"); })) {
    report_error(exit_ok, fmt::format("warning: using the default address {}, which may belong to another cluster than "
                                      "{}. For that one, add --controller {}",
                                      default_controller, access.command_config, as_shell_word(named)));
  }
}

}  // namespace

void add_access_flags(CLI::App& command, AccessFlags& flags) {
  command.add_option_function<std::string>(
      "--controller,--bootstrap-controller", [&flags](const std::string& value) { flags.controller = value; },
      fmt::format("host:port,... of one or more controllers; default: ${}, or else {},\nor if that does not answer, "
                  "those in the server.properties of --command-config",
                  controller_variable, default_controller));
  command.add_option_function<std::string>(
      "--command-config", [&flags](const std::string& value) { flags.command_config = value; },
      fmt::format("{};\ndefault: ${}", command_config_help, command_config_variable));
}

std::expected<void, std::string> resolve_access(const AccessFlags& flags, ControllerAccess& access) {
  std::tie(access.servers, access.servers_source) =
      flag_or_variable(flags.controller, controller_variable, default_controller);
  // An empty flag is usually a mistake in a script, so it must not lead to some other cluster.
  if (access.addresses().empty()) {
    return std::unexpected(fmt::format("{}: expected host:port[,host:port...], found nothing",
                                       flags.controller ? "--controller" : controller_variable));
  }
  std::tie(access.command_config, access.command_config_source) =
      flag_or_variable(flags.command_config, command_config_variable, "");
  auto security =
      load_client_security(access.command_config, flags.command_config ? "--command-config" : command_config_variable);
  if (!security) return std::unexpected(security.error());
  access.security = std::move(*security);
  if (access.servers_source == ValueSource::built_in) consider_addresses_of_file(access);
  return {};
}

}  // namespace hayward::tools
