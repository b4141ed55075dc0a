// Turns SIGTERM and SIGINT into a completion on the ring, so that the main loop handles them like any other event.
// Owner: tools. Runs on shard 0.
#pragma once

#include <sys/signalfd.h>

#include <functional>

#include "engine/host/ring/ring.h"

namespace hayward::tools {

// Blocks both signals, so that they do not kill the process. Also ignores SIGPIPE, because the controller must go on if
// the program that reads its standard output ends. Call this before any other thread starts.
void prepare_signals();
sigset_t stop_signals();

class StopSignal {
 public:
  // Calls `on_stop` at the first signal. Must outlive the port, which reads into this object.
  StopSignal(ring::Port& port, const sigset_t& signals, std::function<void()> on_stop);
  ~StopSignal();

 private:
  std::function<void()> on_stop_;
  int fd_;
  signalfd_siginfo info_{};
  ring::Operation read_;
};

}  // namespace hayward::tools
