// Says in plain words which values a flag takes, in the help and in usage errors. CLI11 would print its own types.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace hayward::tools {

// Replaces CLI::FailureMessage::simple().
std::string usage_error_text(const CLI::App* command, const CLI::Error& error);

// A command inherits this when it is added, so call it before the first one.
void use_plain_help(CLI::App& app);

// Returns for example "INT", "FLOAT", "TEXT", or the name that the command has chosen.
std::string base_type(const CLI::Option& option);
bool takes_number(const CLI::Option& option);
// Returns for example "a whole number from 1 to 100".
std::string expected_value(const CLI::Option& option);

}  // namespace hayward::tools
