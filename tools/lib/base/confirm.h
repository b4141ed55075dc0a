// The question that a command asks before it changes something.
#pragma once

#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "engine/base/text.h"
#include "tools/lib/base/stop.h"

namespace hayward::tools::recovery {

inline bool user_agrees(const std::string& action) {
  std::fputs(("Type yes to " + action + ": ").c_str(), stderr);
  std::string answer;
  return std::getline(std::cin, answer) && trim(answer) == "yes";
}

// Throws Stop unless a user at a terminal agrees.
inline void confirm_plan(bool json) {
  if (json || ::isatty(STDIN_FILENO) != 1 || !user_agrees("carry out this plan"))
    throw Stop(exit_usage, "the plan was not confirmed, and nothing was changed. --yes confirms it");
}

}  // namespace hayward::tools::recovery
