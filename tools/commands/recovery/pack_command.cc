// `hayward pack` and `hayward pause`: what `tar` and `sleep` would do in a recovery, if the container image had them.
// See docs/operating/recovery.md.
#include <unistd.h>

#include <csignal>

#include "tools/commands/commands.h"
#include "tools/commands/recovery/tar_stream.h"
#include "tools/lib/base/stop.h"
#include "tools/server/process/terminal.h"

namespace hayward::tools {
namespace {

// Process 1 of a container gets a signal only if it handles or blocks it.
int pause_until_stopped() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGTERM);
  ::sigaddset(&signals, SIGINT);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  terminal::print("Paused. No controller or backup runs here, so other commands can use the volume.\n");
  std::fflush(stdout);
  int received = 0;
  return ::sigwait(&signals, &received) == 0 ? exit_ok : exit_failed;
}

}  // namespace

void add_pack(CLI::App& app) {
  auto* command =
      app.add_subcommand("pack", "Print a copy of the metadata log as a tar archive, for `recover --from -`");
  auto directory = std::make_shared<std::string>();
  command->add_option("directory", *directory, "a backup, or the log directory of a controller or broker")->required();
  on_run(*command, [directory] {
    if (directory->empty()) throw Stop(exit_usage, "expected a directory, found an empty name");
    if (::isatty(STDOUT_FILENO) == 1)
      throw Stop(exit_usage,
                 "expected a pipe or a file as standard output, found a terminal, which would damage the archive. Use "
                 "`kubectl exec` without -t");
    recovery::pack_copy(*directory, stdout);
    return exit_ok;
  });
}

void add_pause(CLI::App& app) {
  on_run(*app.add_subcommand("pause", "Do nothing until SIGTERM, so that a container stays up without its controller"),
         pause_until_stopped);
}

}  // namespace hayward::tools
