// Makes every option read its numbers as decimal ones, as Kafka's tools do. By itself, CLI11 takes 01000 for 512, and
// accepts 0x10 and nan.
#pragma once

#include <CLI/CLI.hpp>

namespace hayward::tools {

// `command` must already have all its options and subcommands.
void read_numbers_as_decimal(CLI::App& command);

}  // namespace hayward::tools
