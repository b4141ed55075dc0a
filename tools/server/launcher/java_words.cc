// See java_words.h.
#include "tools/server/launcher/java_words.h"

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

JavaWords read_java_words(const std::vector<std::string>& words) {
  JavaWords java;
  auto word = words.begin();
  for (; word != words.end() && (word->starts_with('-') || word->starts_with('@')); ++word) {
    const std::string& option = *word;
    if (std::ranges::count(options_without_class, option) > 0) return {};
    if (std::ranges::count(options_with_value, option) == 0) java.options.push_back(option);
    else if (++word == words.end()) return {};
    if (option == "-cp" || option == "-classpath" || option == "--class-path" || option.starts_with("--class-path=") ||
        option.starts_with("-Djava.class.path="))
      java.class_path_at = static_cast<std::size_t>(word - words.begin());
  }
  java.class_at = static_cast<std::size_t>(word - words.begin());
  java.has_own_class = word != words.end() && *word == own_class;
  if (java.has_own_class) ++word;
  if (word == words.end()) return {};
  java.main_class = *word;
  java.arguments.assign(word + 1, words.end());
  return java;
}

}  // namespace hayward::tools::launcher
