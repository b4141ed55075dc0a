// See arguments.h.
#include "tools/commands/arguments.h"

#include <algorithm>

namespace hayward::tools {
namespace {

// Splits "-t=ID" into "-t" and "ID", and "-st=ID" into "-st" and "ID". Otherwise, CLI11 would read the value as "=ID".
void add_short(const CLI::App& command, const std::string& argument, std::vector<std::string>& out) {
  for (std::size_t i = 1; i < argument.size(); ++i) {
    const CLI::Option* option = command.get_option_no_throw({'-', argument[i]});
    if (option == nullptr) break;
    const bool takes_value = option->get_items_expected_max() > 0;
    if (!takes_value) continue;
    if (i + 1 == argument.size() || argument[i + 1] != '=') break;
    out.push_back(argument.substr(0, i + 1));
    out.push_back(argument.substr(i + 2));
    return;
  }
  out.push_back(argument);
}

// Completes an abbreviated option: "--clust=ID" becomes "--cluster-id=ID", unless several options begin like this.
std::string complete_name(const CLI::App& command, const std::string& argument) {
  const std::string name = argument.substr(2, argument.find('=') - 2);
  std::vector<std::string> candidates;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& known : option->get_lnames()) {
      if (known == name) return argument;
      if (known.starts_with(name)) candidates.push_back(known);
    }
  }
  // Most commands got --controller after their release, so `--con` must still mean --config, and `--co`
  // --command-config.
  if (candidates.size() > 1) std::erase(candidates, "controller");
  return candidates.size() == 1 ? "--" + candidates.front() + argument.substr(2 + name.size()) : argument;
}

}  // namespace

const CLI::App* find_command(const CLI::App& app, const std::string& name) {
  const auto commands = app.get_subcommands([&](const CLI::App* command) { return command->get_name() == name; });
  return commands.empty() ? nullptr : commands.front();
}

std::vector<std::string> read_arguments(const CLI::App& app, const std::vector<std::string>& given) {
  std::vector<std::string> out;
  const CLI::App* command = &app;
  for (auto at = given.begin(); at != given.end(); ++at) {
    const std::string& argument = *at;
    if (argument == "--") {
      out.insert(out.end(), at, given.end());
      break;
    }
    if (argument.starts_with("--")) {
      out.push_back(complete_name(*command, argument));
    } else if (argument.starts_with("-")) {
      add_short(*command, argument, out);
    } else {
      if (const CLI::App* next = find_command(*command, argument)) command = next;
      out.push_back(argument);
    }
  }
  return out;
}

}  // namespace hayward::tools
