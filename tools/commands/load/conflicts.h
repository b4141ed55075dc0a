// Finds the faults in the arguments of `hayward load` that no single flag shows, so that no long run is in vain.
#pragma once

#include <string>

#include "tools/commands/load/load_command.h"

namespace hayward::tools {

// Why these options contradict each other; empty if they do not.
std::string conflict(const LoadCommandOptions& options);

// Why --json or --report cannot be written without a loss; empty if they can. It leaves no new file behind.
std::string fault_in_outputs(const LoadCommandOptions& options);

}  // namespace hayward::tools
