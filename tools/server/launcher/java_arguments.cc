// See java_arguments.h.
#include "tools/server/launcher/java_arguments.h"

#include <algorithm>
#include <string_view>

namespace hayward::tools::launcher {
namespace {

constexpr std::string_view options_with_value[] = {
    "-cp",           "-classpath",      "--class-path", "-p",          "--module-path",  "--upgrade-module-path",
    "--add-modules", "--limit-modules", "--add-reads",  "--add-opens", "--patch-module", "--enable-native-access",
    "--add-exports"};
constexpr std::string_view options_without_class[] = {"-jar",      "-m", "--module", "--source", "-version",
                                                      "--version", "-h", "-help",    "--help",   "--dry-run"};

}  // namespace

JavaArguments parse_java_arguments(const std::vector<std::string>& arguments) {
  JavaArguments java;
  auto argument = arguments.begin();
  for (; argument != arguments.end() && (argument->starts_with('-') || argument->starts_with('@')); ++argument) {
    const std::string& option = *argument;
    if (std::ranges::count(options_without_class, option) > 0) return {};
    if (std::ranges::count(options_with_value, option) == 0) java.options.push_back(option);
    else if (++argument == arguments.end()) return {};
    if (option == "-cp" || option == "-classpath" || option == "--class-path" || option.starts_with("--class-path=") ||
        option.starts_with("-Djava.class.path="))
      java.class_path_at = static_cast<std::size_t>(argument - arguments.begin());
  }
  java.class_at = static_cast<std::size_t>(argument - arguments.begin());
  java.has_own_class = argument != arguments.end() && *argument == own_class;
  if (java.has_own_class) ++argument;
  if (argument == arguments.end()) return {};
  java.main_class = *argument;
  java.class_arguments.assign(argument + 1, arguments.end());
  return java;
}

}  // namespace hayward::tools::launcher
