// See controller_access.h.
#include "tools/lib/client/controller_access.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <condition_variable>

#include "schemas/runtime/assert.h"
#include "tools/lib/client/addresses.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {

std::vector<std::string> ControllerAccess::addresses() const { return split_addresses(servers); }

int ControllerAccess::timeout_of_one_ms() const {
  const auto count = std::ssize(addresses());
  HAYWARD_ASSERT(count > 0, "the command line has refused an empty list");
  return static_cast<int>((timeout_ms + count - 1) / count);
}

std::string ControllerAccess::with_sources(std::string line) const {
  if (servers_source == ValueSource::variable) line += fmt::format(". The address is from {}", controller_variable);
  if (servers_source == ValueSource::built_in)
    line += fmt::format(". The address is the default; name another with --controller or {}", controller_variable);
  if (servers_source == ValueSource::command_config) line += ". The address is from " + command_config;
  if (command_config_source == ValueSource::variable)
    line += fmt::format(". The settings for TLS and SASL are from {}={}", command_config_variable, command_config);
  return line;
}

std::string ControllerAccess::advise(std::string_view command, const std::string& operand) const {
  std::string flags;
  if (!servers.empty()) flags += " --controller " + as_shell_word(without_secrets(servers));
  if (!command_config.empty()) flags += " --command-config " + as_shell_word(command_config);
  if (operand.empty()) return fmt::format("`hayward {}{}`", command, flags);
  // The name of a topic can look like a flag.
  if (operand.starts_with('-')) return fmt::format("`hayward {}{} -- {}`", command, flags, as_shell_word(operand));
  return fmt::format("`hayward {} {}{}`", command, as_shell_word(operand), flags);
}

void announce_cluster(const ControllerAccess& access, const std::string& cluster_id,
                      const std::string& leader_address) {
  if (access.servers_source == ValueSource::given) return;
  const std::string cluster = cluster_id.empty() ? "a cluster with an unknown id" : "cluster " + cluster_id;
  report_error(exit_ok, access.with_sources(fmt::format("using {}, whose leader is at {}", cluster, leader_address)));
}

std::jthread say_if_slow(const std::string& line) {
  return std::jthread([line](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, std::chrono::seconds(1), [] { return false; });
    if (!stop.stop_requested()) report_error(exit_ok, line);
  });
}

std::jthread announce_search(const std::string& what, const std::string& addresses) {
  return ::isatty(STDERR_FILENO) == 1 ? say_if_slow("still looking for " + what + " at " + addresses) : std::jthread();
}

std::string as_shell_word(const std::string& text) {
  const auto plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/._-=:,@").contains(c);
  };
  if (std::ranges::all_of(text, plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

}  // namespace hayward::tools
