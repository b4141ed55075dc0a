// The commands of `hayward`. Each function adds one command to the command line.
// Owner: tools. Runs on the main thread.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace hayward::tools {

// Names the function that runs if the user chooses `command`. It returns an ExitCode, or throws Stop. If the command
// has a flag --json, that flag turns the error into JSON as well.
void on_run(CLI::App& command, std::function<int()> run);

void add_run(CLI::App& app);
void add_format(CLI::App& app);
void add_check(CLI::App& app);
void add_inspect(CLI::App& app);
void add_explain(CLI::App& app);
void add_history(CLI::App& app);
void add_recover(CLI::App& app);
void add_backup(CLI::App& app);
void add_list_replicas(CLI::App& app);
void add_pack(CLI::App& app);
void add_pause(CLI::App& app);
void add_load(CLI::App& app);
void add_quorum(CLI::App& app);
void add_refill(CLI::App& quorum);
void add_replicas(CLI::App& app);
void add_status(CLI::App& app);
void add_watch(CLI::App& app);
void add_info(CLI::App& app);
void add_container(CLI::App& app);
void add_random_uuid(CLI::App& app);
void add_help(CLI::App& app);
void add_version(CLI::App& app);

}  // namespace hayward::tools
