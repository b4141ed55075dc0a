// See own_files.h.
#include "tools/server/launcher/own_files.h"

#include <unistd.h>

#include <cstdlib>

#include "tools/server/launcher/archive.h"

namespace hayward::tools::launcher {

namespace fs = std::filesystem;

fs::path own_program() {
  std::error_code ignored;
  const char* archive = std::getenv(archive_variable);
  return archive != nullptr ? fs::path(archive) / "bin/hayward" : fs::read_symlink("/proc/self/exe", ignored);
}

std::optional<fs::path> find_own_jar() {
  std::error_code ignored;
  for (const char* place : {"hayward.jar", "../share/hayward/hayward.jar"}) {
    fs::path jar = (own_program().parent_path() / place).lexically_normal();
    if (fs::is_regular_file(jar, ignored)) return jar;
  }
  return std::nullopt;
}

bool is_combined_home(const fs::path& home) {
  std::error_code ignored;
  return fs::exists(home / "combined-mode", ignored);
}

std::string combined_home() {
  for (const char* place : {"combined", "../combined", "../lib/hayward/combined"}) {
    const fs::path home = (own_program().parent_path() / place).lexically_normal();
    if (is_combined_home(home)) return home;
  }
  return "ARCHIVE/combined";
}

void replace_process(const fs::path& program, std::vector<std::string> arguments) {
  std::vector<char*> pointers;
  pointers.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) pointers.push_back(argument.data());
  pointers.push_back(nullptr);
  ::execv(program.c_str(), pointers.data());
}

}  // namespace hayward::tools::launcher
