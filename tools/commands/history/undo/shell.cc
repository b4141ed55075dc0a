// See shell.h.
#include "tools/commands/history/undo/shell.h"

#include <fmt/format.h>

#include "engine/base/text.h"
#include "schemas/runtime/assert.h"
#include "tools/lib/client/controller_access.h"
#include "tools/server/process/printable.h"

namespace hayward::tools::history {
namespace {

// A command substitution drops the line ends at the end of its output, so they come from a variable with a dot.
constexpr std::string_view set_line_end = R"(line_end=$(printf '\n.'); )", line_end = R"("${line_end%.}")";

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

// Nearly all arguments are such words, and they need no copy.
bool is_plain_word(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return is_letter(c) || (c >= '-' && c <= ':'); });
}

}  // namespace

bool can_be_argument(std::string_view text) {
  if (text.contains('\0')) return false;
  if (is_ascii(text)) return true;
  Arena arena;
  return decode_utf8(text, arena) == text;
}

// The short form $'\n' is not used, because dash, which is Debian's sh, reads it as other text.
std::string shell_word(std::string_view text) {
  if (text.empty() || text.starts_with('=')) {  // zsh replaces =name by the path of a program
    return text.empty() ? "''" : "'='" + (text.size() > 1 ? shell_word(text.substr(1)) : "");
  }
  if (printable(text) == text) return as_shell_word(std::string(text));
  std::string ends, format;
  for (; text.ends_with('\n'); text.remove_suffix(1)) ends += line_end;
  for (const char c : text) {
    if (is_letter(c) || (c >= '.' && c <= ':')) format += c;
    else format += fmt::format("\\{:03o}", static_cast<unsigned char>(c));
  }
  return format.empty() ? ends : "\"$(printf '" + format + "')\"" + ends;
}

std::string command_line(const JavaCommand& command) {
  std::string line;
  if (std::ranges::any_of(command.arguments, [](const std::string& argument) { return argument.ends_with('\n'); }))
    line += set_line_end;
  if (!command.input.empty()) {
    line += R"(printf '%s\n')";
    for (const std::string& each : command.input) line += " " + shell_word(each);
    line += " | ";
  }
  // Java decodes its arguments by the locale. Without one, as in many containers, it would name another principal.
  if (!std::ranges::all_of(command.arguments, is_ascii)) line += "LC_ALL=C.UTF-8 ";
  line += command.start;
  for (const std::string& argument : command.arguments) {
    HAYWARD_ASSERT(can_be_argument(argument), "the caller has left out what it cannot pass");
    line += ' ';
    if (is_plain_word(argument)) line += argument;
    else line += shell_word(argument);
  }
  return line;
}

std::string comment_line(std::string_view text) {
  std::string line = "# ";
  for (const char c : printable(text)) {
    if (c == '$' || c == '`' || c == '!') line += fmt::format("\\u{:04x}", static_cast<int>(c));
    else line += c;
  }
  return line;
}

}  // namespace hayward::tools::history
