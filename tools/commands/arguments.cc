// See arguments.h.
#include "tools/commands/arguments.h"

#include <unistd.h>

#include <algorithm>

#include "engine/base/secret_parts.h"
#include "engine/base/text.h"
#include "tools/commands/plain_help.h"
#include "tools/server/config/misplaced_secrets.h"
#include "tools/server/process/hidden_texts.h"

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
  return candidates.size() == 1 ? "--" + candidates.front() + argument.substr(2 + name.size()) : argument;
}

// --override and --add-scram are right places for secrets, and the code that reads them takes care of its messages.
void hide_secrets_in_arguments(const std::vector<std::string>& arguments) {
  std::string_view flag, key;
  for (std::string_view argument : arguments) {
    if (argument.starts_with('-') && !argument.starts_with("---")) {
      flag = argument.substr(0, argument.starts_with("--") ? argument.find('=') : 2);
      key = takes_addresses(flag) ? flag : "";
      argument.remove_prefix(flag.size());
      if (argument.starts_with('=')) argument.remove_prefix(1);
    }
    if (flag != "--override" && flag != "--add-scram" && flag != "-S") config::hide_misplaced_secret(key, argument);
    if (!argument.empty()) key = "";  // what follows the value is an operand
  }
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry;
    const std::size_t sign = variable.find('=');
    if (variable.starts_with("HAYWARD_"))
      config::hide_misplaced_secret(variable.substr(0, sign), variable.substr(sign + 1));
  }
}

// The parser quotes what it has not expected. An unknown flag may be meant for a password, so only its name is shown.
void hide_refused_arguments(const CLI::App& command, const std::vector<std::string>& arguments) {
  auto& texts = HiddenTexts::of_process();
  bool may_be_secret = false;
  for (const std::string& argument : arguments) {
    if (argument.size() > 1 && argument[0] == '-' && !argument.starts_with("---")) {
      const std::size_t end = argument.find_first_not_of("-abcdefghijklmnopqrstuvwxyz._", argument[1] == '-' ? 3 : 2);
      const std::string flag = argument.substr(0, end);
      may_be_secret = command.get_option_no_throw(flag) == nullptr;
      if (may_be_secret && end != std::string::npos && (argument[1] == '-' || is_letter(argument[1])))
        texts.add(argument, flag + (argument[end] == '=' ? "=" : "") + std::string(hidden_text));
    } else if (may_be_secret) {
      texts.add(argument, hidden_text);
    } else {
      may_be_secret = is_name_of_secret(argument) && !argument.contains('/');
      if (may_be_secret) texts.add(argument, shown_name(argument, ""));
    }
    config::hide_misplaced_secret("", argument);
  }
}

}  // namespace

const CLI::App* find_command(const CLI::App& app, const std::string& name) {
  const auto commands = app.get_subcommands([&](const CLI::App* command) { return command->get_name() == name; });
  return commands.empty() ? nullptr : commands.front();
}

std::vector<std::string> read_arguments(CLI::App& app, const std::vector<std::string>& given) {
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
  hide_secrets_in_arguments(out);
  app.failure_message([command, out](const CLI::App* failed, const CLI::Error& error) {
    hide_refused_arguments(*command, out);
    return usage_error_text(failed, error);
  });
  return out;
}

}  // namespace hayward::tools
