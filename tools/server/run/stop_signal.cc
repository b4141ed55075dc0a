#include "tools/server/run/stop_signal.h"

#include <unistd.h>

#include <csignal>

#include "schemas/runtime/assert.h"

namespace hayward::tools {

sigset_t stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  return signals;
}

void prepare_signals() {
  const sigset_t signals = stop_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // The write then fails, and the error names the file.
  // Operators send SIGHUP to reload a service or to rotate its log, and SIGQUIT to get the stacks of a JVM. Neither
  // should end a service. In a terminal, they keep their usual meaning.
  if (isatty(STDIN_FILENO) || isatty(STDOUT_FILENO) || isatty(STDERR_FILENO)) return;
  std::signal(SIGHUP, SIG_IGN);
  std::signal(SIGQUIT, SIG_IGN);
}

StopSignal::StopSignal(ring::Port& port, const sigset_t& signals, std::function<void()> on_stop)
    : on_stop_(std::move(on_stop)) {
  fd_ = signalfd(-1, &signals, SFD_CLOEXEC);
  HAYWARD_ASSERT(fd_ >= 0, "signalfd");
  read_.owner = this;
  read_.handler = [](ring::Operation& self, const ring::Completion& completion) {
    if (completion.result > 0) static_cast<StopSignal*>(self.owner)->on_stop_();
  };
  port.read(read_, fd_, {reinterpret_cast<std::byte*>(&info_), sizeof info_}, 0);
}

StopSignal::~StopSignal() { close(fd_); }

}  // namespace hayward::tools
