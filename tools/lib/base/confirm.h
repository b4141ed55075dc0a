// The question that a command asks before it carries out a plan, unless it has --yes.
// Owner: tools. Runs on the main thread.
#pragma once

#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "tools/lib/base/stop.h"

namespace hayward::tools::recovery {

// Throws Stop unless a user at a terminal agrees.
inline void confirm_plan(bool json) {
  std::string answer;
  if (!json && ::isatty(STDIN_FILENO) == 1) {
    std::fputs("Type yes to carry out this plan: ", stderr);
    std::getline(std::cin, answer);
  }
  if (answer != "yes") throw Stop(exit_usage, "the plan was not confirmed, and nothing was changed. --yes confirms it");
}

}  // namespace hayward::tools::recovery
