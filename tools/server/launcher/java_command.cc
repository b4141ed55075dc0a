// See java_command.h.
#include "tools/server/launcher/java_command.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "tools/server/config/listeners.h"
#include "tools/server/config/providers/resolve_variables.h"
#include "tools/server/config/security/jvm_options.h"
#include "tools/server/config/settings.h"
#include "tools/server/launcher/archive.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools::launcher {
namespace {

namespace fs = std::filesystem;
using Words = std::vector<std::string>;

constexpr std::string_view options_with_value[] = {
    "-cp",           "-classpath",      "--class-path", "-p",          "--module-path",  "--upgrade-module-path",
    "--add-modules", "--limit-modules", "--add-reads",  "--add-opens", "--patch-module", "--enable-native-access",
    "--add-exports"};
constexpr std::string_view options_without_class[] = {"-jar",      "-m", "--module", "--source", "-version",
                                                      "--version", "-h", "-help",    "--help",   "--dry-run"};

// Returns the index of the main class, or an index beyond the words.
std::size_t find_class(const Words& words, Words& options) {
  std::size_t at = 0;
  for (; at < words.size() && (words[at].starts_with('-') || words[at].starts_with('@')); ++at) {
    if (std::ranges::count(options_without_class, words[at]) > 0) return words.size();
    if (std::ranges::count(options_with_value, words[at]) > 0) ++at;
    else options.push_back(words[at]);
  }
  return at;
}

// Removes each "NAME VALUE" and "NAME=VALUE" from the words, and returns the values.
Words take_values(Words& words, const std::string& name) {
  Words values, rest;
  for (std::size_t at = 0; at < words.size(); ++at) {
    if (words[at] == name && at + 1 < words.size()) values.push_back(words[++at]);
    else if (words[at].starts_with(name + "=")) values.push_back(words[at].substr(name.size() + 1));
    else rest.push_back(words[at]);
  }
  words = std::move(rest);
  return values;
}

// The result is empty if the arguments or the file are wrong. Java then reports the mistake.
Properties settings_of_server(Words arguments) {
  const Words overrides = take_values(arguments, "--override");
  if (arguments.size() != 1) return {};
  return config::load_properties(arguments[0], overrides).value_or(Properties{});
}

Properties settings_of_storage_tool(Words arguments) {
  if (arguments.empty() || (arguments[0] != "format" && arguments[0] != "info")) return {};
  Words files = take_values(arguments, "--config");
  if (files.empty()) files = take_values(arguments, "-c");
  if (files.size() != 1) return {};
  return config::load_properties(files[0], {}).value_or(Properties{});
}

// Only the roles are resolved, because the other settings of a broker may need providers that only Java has.
bool is_pure_controller(Properties settings) {
  constexpr const char* key = "process.roles";
  if (settings[key].contains("${")) {
    std::erase_if(settings,
                  [](const auto& each) { return each.first != key && !each.first.starts_with("config.providers"); });
    auto resolved = config::resolve_variables(settings, config::make_config_provider);
    if (!resolved) {
      report_error(exit_usage, "Java gets this node, because its roles are not known: " + resolved.error());
      return false;
    }
    settings = std::move(resolved->values);
  }
  return config::distinct_items(settings[key]) == Words{"controller"};
}

bool is_real_java(const fs::path& path) {
  std::error_code error;
  return fs::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0 &&
         fs::canonical(path, error).filename() != "hayward" && !fs::equivalent(path, "/proc/self/exe", error);
}

std::string variable_or_empty(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::optional<ControllerCommand> take_java_command(const Words& words) {
  Words options;
  const std::size_t at = find_class(words, options);
  if (at >= words.size()) return std::nullopt;
  ControllerCommand command;
  command.is_server = words[at] == "kafka.Kafka";
  if (!command.is_server && words[at] != "kafka.tools.StorageTool") return std::nullopt;
  config::JvmOptions::set_command_line(std::move(options));
  command.arguments.assign(words.begin() + static_cast<std::ptrdiff_t>(at) + 1, words.end());
  command.settings =
      command.is_server ? settings_of_server(command.arguments) : settings_of_storage_tool(command.arguments);
  if (!is_pure_controller(command.settings)) return std::nullopt;
  return command;
}

int become_real_java(Words words) {
  const std::string home = variable_or_empty("HAYWARD_JAVA_HOME");
  const Words folders = home.empty() ? config::split_list(variable_or_empty("PATH"), ':') : Words{home + "/bin"};
  const auto folder =
      std::ranges::find_if(folders, [](const std::string& each) { return is_real_java(each + "/java"); });
  if (folder == folders.end()) {
    return report_error(exit_failed,
                        "this command is not for a pure controller, so it needs the real Java. Expected it in " +
                            (home.empty() ? "PATH" : folders[0]) +
                            ", found none; set HAYWARD_JAVA_HOME to the folder of Java");
  }
  // The `java` that was found can be a script that runs $JAVA_HOME/bin/java. That must not lead back here.
  if (home.empty()) ::unsetenv("JAVA_HOME");
  else ::setenv("JAVA_HOME", home.c_str(), 1);
  ::unsetenv(archive_variable);
  std::string java = *folder + "/java";
  std::vector<char*> pointers{java.data()};
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  ::execv(java.c_str(), pointers.data());
  const char* reason = std::strerror(errno);
  return report_error(exit_failed, java + ": cannot run: " + reason);
}

}  // namespace hayward::tools::launcher
