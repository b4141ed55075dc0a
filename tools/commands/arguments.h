// Reads the command line like Kafka's own tools, and converts it into the form that CLI11 expects. So scripts for
// kafka-storage.sh work with hayward: every command accepts `-t=ID`, `-t ID` and `--cluster-id=ID`, and abbreviated
// long options.
// Owner: tools. Runs on the main thread.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace hayward::tools {

// The command directly below `app` that has this name; nullptr if there is none.
const CLI::App* find_command(const CLI::App& app, const std::string& name);

// `app` must already have all commands and options. The result is in the order of the command line, in the form that
// CLI11 expects.
// It also keeps the secrets among them out of later messages, including those of `app`.
std::vector<std::string> read_arguments(CLI::App& app, const std::vector<std::string>& given);

}  // namespace hayward::tools
