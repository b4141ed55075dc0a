// Writes text into a script for any POSIX shell, so that it stays text. The script is also shown in a terminal, so it
// contains no control character, and each command is one line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hayward::tools::history {

// No program can get an argument with a null character, and Java changes invalid UTF-8.
bool can_be_argument(std::string_view text);

struct JavaCommand {
  std::string start;  // the program and its first arguments, in the shell's syntax
  std::vector<std::string> arguments{};
  std::vector<std::string> input{};  // lines of printable ASCII for its standard input
};
std::string command_line(const JavaCommand& command);

std::string shell_word(std::string_view text);

// An interactive zsh runs a pasted comment as a command. So `text` must be printable and have users' text in double
// quotes, and the characters that a shell expands between those are replaced by escapes.
std::string comment_line(std::string_view text);

}  // namespace hayward::tools::history
