// The commands of `hayward`. Each function adds one command to the command line. If the user has chosen that command,
// the function to run is stored in `chosen`.
// Owner: tools. Runs on the main thread.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace hayward::tools {

// Returns an ExitCode.
using Command = std::function<int()>;

void add_run(CLI::App& app, Command& chosen);
void add_format(CLI::App& app, Command& chosen);
void add_check(CLI::App& app, Command& chosen);
void add_inspect(CLI::App& app, Command& chosen);
void add_explain(CLI::App& app, Command& chosen);
void add_history(CLI::App& app, Command& chosen);
void add_recover(CLI::App& app, Command& chosen);
void add_backup(CLI::App& app, Command& chosen);
void add_list_replicas(CLI::App& app, Command& chosen);
void add_pack(CLI::App& app, Command& chosen);
void add_pause(CLI::App& app, Command& chosen);
void add_load(CLI::App& app, Command& chosen);
void add_quorum(CLI::App& app, Command& chosen);
void add_refill(CLI::App& quorum, Command& chosen);
void add_replicas(CLI::App& app, Command& chosen);
void add_status(CLI::App& app, Command& chosen);
void add_info(CLI::App& app, Command& chosen);
void add_container(CLI::App& app, Command& chosen);
void add_random_uuid(CLI::App& app, Command& chosen);
void add_help(CLI::App& app, Command& chosen);
void add_version(CLI::App& app, Command& chosen);

}  // namespace hayward::tools
