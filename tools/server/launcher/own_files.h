// Finds the files that were installed with this program: in an archive, a package, an image or a build folder.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace hayward::tools::launcher {

// A path by which this program can be started again.
std::filesystem::path own_program();

// The Java part; nullopt if it was not built.
std::optional<std::filesystem::path> find_own_jar();
inline constexpr const char* missing_jar = "hayward.jar is missing; build Hayward on a machine with a JDK";

// The value of JAVA_HOME that switches a combined node, for messages.
std::string combined_home();
bool is_combined_home(const std::filesystem::path& home);

// Replaces this process; `arguments` begin with its new name. Returns only after an error, which errno describes.
void replace_process(const std::filesystem::path& program, std::vector<std::string> arguments);

}  // namespace hayward::tools::launcher
