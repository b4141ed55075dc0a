// Root may read and write every file, so a check with root's rights says nothing about a controller that runs as
// another user. Therefore root gives up its rights, and checks as that user.
#pragma once

#include <filesystem>
#include <string>

#include "tools/commands/check/findings.h"
#include "tools/commands/check/running_controller.h"

namespace hayward::tools::check {

// Takes the user `wanted` (a name or a number). If that is empty, takes the user of the running controller, or else the
// owner of the log in `directory`. Returns whether the user of this process has changed.
bool become_user_of_controller(const std::string& wanted, const RunningController& running,
                               const std::filesystem::path& directory, Findings& findings);

}  // namespace hayward::tools::check
