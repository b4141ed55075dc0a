// ControllerAccess: where a command finds the controllers, and how it connects to them. It also knows where these
// values came from, so that an error can say so, and so that a command which a message advises reaches the same
// cluster.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "tools/lib/client/client_security.h"

namespace hayward::tools {

inline constexpr const char* default_controller = "127.0.0.1:9093";
inline constexpr const char* controller_variable = "HAYWARD_CONTROLLER";
inline constexpr const char* command_config_variable = "HAYWARD_COMMAND_CONFIG";

enum class ValueSource : std::uint8_t { given, variable, built_in, command_config };

struct ControllerAccess {
  std::string servers;  // host:port,...
  ValueSource servers_source = ValueSource::given;
  std::string command_config;  // the file that `security` was read from; empty if there is none
  ValueSource command_config_source = ValueSource::given;
  ClientSecurity security{};
  int timeout_ms = 10000;  // for the whole search; one controller that does not answer takes only a part of this time

  std::vector<std::string> addresses() const;
  // An equal part of the timeout for each address.
  int timeout_of_one_ms() const;
  // Adds to `line` a sentence for each value that the command line does not show.
  std::string with_sources(std::string line) const;
  // A command line in backquotes, for the same cluster: advise("explain", "orders-0") returns
  // `hayward explain orders-0 --controller 10.0.0.1:9093`. It needs no variable, so it works in any shell.
  std::string advise(std::string_view command, const std::string& operand = {}) const;
};

// A command that changes a cluster, or permits to stop a node, calls this first. If the command line has no address, it
// says on standard error which cluster was found. `cluster_id` is empty if the controller did not tell it.
void announce_cluster(const ControllerAccess& access, const std::string& cluster_id, const std::string& leader_address);

// Prints `line` on standard error if the result still exists after a second. The caller can block meanwhile.
[[nodiscard]] std::jthread say_if_slow(const std::string& line);
// The same, but only on a terminal. An election can take a second, and scripts may take any line for an error.
[[nodiscard]] std::jthread announce_search(const std::string& what, const std::string& addresses);

// Quotes `text` if a shell would not take it as one literal word.
std::string as_shell_word(const std::string& text);

}  // namespace hayward::tools
