// See plain_help.h.
#include "tools/commands/plain_help.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "tools/lib/base/columns.h"
#include "tools/server/config/text.h"
#include "tools/server/process/hidden_texts.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

std::string text_between(const std::string& text, std::string_view before, std::string_view after) {
  const std::size_t found = text.find(before);
  if (found == std::string::npos) return {};
  const std::size_t begin = found + before.size();
  return text.substr(begin, text.rfind(after) - begin);
}

// Returns for example "from 1 to 100", or "" if there is no such limit.
std::string allowed_values(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  if (type.ends_with(":NONNEGATIVE")) return "from 0 on";
  if (type.ends_with(":POSITIVE")) return "above 0";
  if (type.contains('{'))
    return fmt::format("one of {}", fmt::join(config::split_list(text_between(type, "{", "}")), ", "));
  if (!type.contains('[')) return {};
  const std::string highest = text_between(type, " - ", "]");
  const bool is_open = highest == std::to_string(INT32_MAX) || highest == std::to_string(INT64_MAX);
  return "from " + text_between(type, "[", " - ") + (is_open ? " on" : " to " + highest);
}

std::string value_name(const CLI::Option& option) {
  if (takes_number(option)) return "NUMBER";
  if (base_type(option) != "TEXT") return base_type(option);  // the command has chosen a name
  constexpr std::pair<std::string_view, const char*> by_ending[] = {
      {"config", "FILE"},       {"--json", "FILE"},  {"--report", "FILE"},        {"--compare", "FILE"},
      {"--from", "PATH"},       {"--kafka", "PATH"}, {"controller", "ADDRESSES"}, {"-server", "ADDRESSES"},
      {"-listener", "ADDRESS"}, {"-id", "ID"},       {"--override", "KEY=VALUE"}, {"-name", "NAME"},
      {"--topic", "NAME"},      {"--user", "NAME"}};
  for (const auto& [ending, shown] : by_ending) {
    if (option.get_name().ends_with(ending)) return shown;
  }
  return "VALUE";
}

// CLI11 sorts the options by their addresses, which would give another help in each run.
std::string flag_names(const std::set<CLI::Option*>& options) {
  std::set<std::string> names;
  for (const CLI::Option* option : options) names.insert(option->get_name());
  return fmt::to_string(fmt::join(names, ", "));
}

class PlainFormatter : public CLI::Formatter {
 public:
  // CLI11 adds "{false}" to a flag that turns something off.
  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    const std::string names = Formatter::make_option_name(option, is_positional);
    return names.substr(0, names.find('{'));
  }

  std::string make_subcommand(const CLI::App* command) const override {
    const std::size_t indent = get_column_width();
    const std::string line = fmt::format("{:{}}{}", "  " + command->get_name(), indent, command->get_description());
    return terminal::wrap(line, indent) + "\n";
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_items_expected_max() == 0) return {};
    return (option->nonpositional() ? " " + value_name(*option) : "") + (option->get_expected_max() > 1 ? " ..." : "");
  }

  std::string make_option_desc(const CLI::Option* option) const override {
    std::string text = option->get_description();
    std::ranges::replace(text, '\n', ' ');
    const auto add = [&](const char* label, const std::string& value) {
      if (!value.empty()) text += fmt::format("; {}{}", label, value);
    };
    add("", allowed_values(*option));
    if (option->get_items_expected_max() > 0) add("default: ", option->get_default_str());
    if (option->get_required()) add("", "required");
    add("needs ", flag_names(option->get_needs()));
    add("not with ", flag_names(option->get_excludes()));
    return terminal::wrap(text, 0, " ", terminal::line_width - get_column_width());
  }
};

// The name of the first one, without a value, which may be a secret. Empty if there is none.
std::string unknown_flag(const CLI::App& program) {
  for (const std::string& argument : program.remaining(true)) {
    if (argument == "--") break;
    if (argument.size() < 2 || argument[0] != '-') continue;
    return argument.substr(0, argument[1] == '-' ? argument.find_first_not_of("-abcdefghijklmnopqrstuvwxyz._", 3) : 2);
  }
  return "";
}

// An error of CLI11 names its option only in its text.
std::string plain_usage_error(const CLI::App& command, const std::string& error) {
  for (const CLI::Option* option : command.get_options()) {
    const std::string flag = option->get_name(), unreadable = "Could not convert: " + flag + " = ";
    const auto found = [&](const std::string& value) {
      return fmt::format("{}: expected {}, found {}", flag, expected_value(*option), value);
    };
    if (error.starts_with(unreadable) && takes_number(*option))
      return found('"' + error.substr(unreadable.size()) + '"');
    if (!error.starts_with(flag + ": ")) continue;
    if (error.ends_with(" required " + option->get_type_name() + " missing")) return found("nothing");
    if (error.contains(" not in {")) return found('"' + text_between(error, ": ", " not in {") + '"');
    if (error.contains(" not in range ")) return found('"' + text_between(error, ": Value ", " not in range ") + '"');
  }
  return error;
}

}  // namespace

// CLI11 tells the type and the checks only as one text, such as "INT:INT in [1 - 100]" or "TEXT:{topic,acl}".
std::string base_type(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return type.substr(0, type.find(':'));
}

bool takes_number(const CLI::Option& option) {
  return base_type(option).ends_with("INT") || base_type(option) == "FLOAT";
}

std::string expected_value(const CLI::Option& option) {
  if (base_type(option) == "SIZE") return "a whole number with its unit, such as 25MB";
  const std::string allowed = allowed_values(option);
  if (!takes_number(option)) return allowed.empty() ? "a value" : allowed;
  return (base_type(option) == "FLOAT" ? "a number" : "a whole number") + (allowed.empty() ? "" : " " + allowed);
}

std::string usage_error_text(const CLI::App* command, const CLI::Error& error) {
  const std::string flag = unknown_flag(*command);  // the parser may complain of its value instead
  std::string help = "hayward help";
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    help += " " + command->get_name();
  }
  return terminal::format("{}\n`{}` explains the arguments.\n",
                          flag.empty() ? without_secrets(plain_usage_error(*command, error.what()))
                                       : "expected a known flag, found " + flag,
                          help);
}

void use_plain_help(CLI::App& app) { app.formatter(std::make_shared<PlainFormatter>()); }

}  // namespace hayward::tools
