// `hayward help` and `hayward version`. The flag --version prints the version without the commit, for scripts.
#include <cstdio>

#include "tools/commands/arguments.h"
#include "tools/commands/commands.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/build_name.h"

namespace hayward::tools {
namespace {

int print_help(const CLI::App& app, const std::vector<std::string>& arguments) {
  const CLI::App* command = &app;
  std::string path;
  for (const std::string& argument : arguments) {
    command = find_command(*command, argument);
    if (command == nullptr)
      throw Stop(exit_usage, "expected a command (`hayward help" + path + "` lists them), found \"" + argument + "\"");
    path += " " + argument;
  }
  // App::help() would print the help of the command that runs, which is this one.
  const std::string text = command->get_formatter()->make_help(command, "hayward" + path, CLI::AppFormatMode::Normal);
  std::fputs(text.c_str(), stdout);
  return exit_ok;
}

}  // namespace

void add_help(CLI::App& app) {
  auto* command = app.add_subcommand("help", "Explain a command, for example `hayward help quorum add`");
  auto arguments = std::make_shared<std::vector<std::string>>();
  command->add_option("command", *arguments, "the command to explain; without it, all commands are listed");
  on_run(*command, [&app, arguments] { return print_help(app, *arguments); });
}

void add_version(CLI::App& app) {
  on_run(*app.add_subcommand("version", "Print the version and the commit of this program"), [] {
    std::puts(build_name());
    return exit_ok;
  });
}

}  // namespace hayward::tools
