// Stops the controller when its log is no longer where the next start would look for it.
//
// A write to a deleted file succeeds, so the controller would go on to acknowledge records that end with its process.
// So this checks once a second that the path of the active segment still leads to the open file, which covers all the
// directories above it, too. A disk can hang, so another thread asks, and only a definite answer counts.
// Owner: the controller. Runs on shard 0.
#pragma once

#include <cstdint>

#include "engine/host/ring/deadline_timer.h"
#include "log/log.h"
#include "net/system/background.h"

namespace hayward::tools {

class LogPresence {
 public:
  enum class Finding : std::uint8_t { unknown, same_file, other_file, no_file };

  LogPresence(ring::Port& port, log::Log& log);

 private:
  void check();
  void check_later();
  void judge(const log::Log::ActiveFile& file, Finding finding);

  ring::Port& port_;
  log::Log& log_;
  net::Background background_;
  ring::DeadlineTimer timer_;
  bool has_found_same_file_ = false;  // so this file system gives a path and its open file the same inode
};

}  // namespace hayward::tools
