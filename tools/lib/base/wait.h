// Wait: paces the attempts of a command, and ends them at a limit.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "tools/server/process/exit_code.h"
#include "tools/server/process/report_error.h"

namespace hayward::tools {

class Wait {
 public:
  explicit Wait(std::chrono::milliseconds limit, std::chrono::milliseconds pause = std::chrono::milliseconds(500))
      : deadline_(Clock::now() + limit), pause_(pause) {}

  // Call this after a failed attempt. If there is time for another one, it pauses and returns true. Only a terminal
  // gets the reason, because scripts may take any line on standard error for a failure.
  bool again(const std::string& reason = {}) {
    const auto now = Clock::now();
    if (now >= deadline_) return false;
    if (!reason.empty() && reason != told_ && now >= next_line_ && ::isatty(STDERR_FILENO) == 1) {
      report_error(exit_ok, "waiting: " + reason);
      told_ = reason;
      next_line_ = now + std::chrono::seconds(5);
    }
    std::this_thread::sleep_until(std::min(deadline_, now + pause_));
    return true;
  }

 private:
  using Clock = std::chrono::steady_clock;

  Clock::time_point deadline_, next_line_;
  std::chrono::milliseconds pause_;
  std::string told_;
};

}  // namespace hayward::tools
